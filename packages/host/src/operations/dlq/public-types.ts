// The types of `@mqb/host/dead-letters`. They are written out, because that entry is stable and the operations' schemas are not.

export interface DeadLetters {
  /**
   * Returns one page of the pending letters, without consuming them. Secrets are masked.
   * @throws `MQB_HOST_DEAD_LETTERS_UNREADABLE` if the endpoint that stores them cannot be read back.
   */
  list(options?: ListOptions): Promise<DeadLetterPage>;
  /**
   * Sends the selected letters, by default all, through the steps that they have not passed, and then to the target. Those that
   * fail again stay pending.
   * @throws `MQB_HOST_CANNOT_REPLAY` if the target fails, and `MQB_HOST_DEAD_LETTERS_BUSY` during another replay on this machine.
   */
  replay(options?: ReplayOptions): Promise<ReplayResult>;
  /** Permanently removes the selected letters from the pending ones. It requires `ids` or `all`. */
  discard(options: DiscardOptions): Promise<DiscardResult>;
}

export interface CallOptions {
  /** Interrupts the call. The letters that it has not settled stay pending. */
  readonly signal?: AbortSignal | undefined;
}

/** A letter is selected if it matches every field that is set. */
export interface Selection {
  readonly ids?: readonly string[] | undefined;
  /** The `reason` of a letter. */
  readonly reason?: string | undefined;
  /** The `cause` of a letter. */
  readonly cause?: string | undefined;
  /** A text in the payload, metadata, error or id. Case is ignored. */
  readonly search?: string | undefined;
  /** An ISO 8601 time. Only the letters that failed at or before it are selected. */
  readonly until?: string | undefined;
}

export interface ListOptions extends Selection, CallOptions {
  /** The maximum number of letters, at most 10,000. Default: 100. */
  readonly limit?: number | undefined;
  /** The `next` of the previous page. */
  readonly after?: string | undefined;
  /** Required for a RabbitMQ or SQS queue. The letters stay in it, but are hidden meanwhile and count as received. */
  readonly peek?: boolean | undefined;
}

export interface ReplayOptions extends Selection, CallOptions {
  /** The config path of a `dlq` step, or `dead_letter`. Its target receives the letters, whichever one rejected them. */
  readonly to?: string | undefined;
  /** Sent instead of the payload of the one letter in `ids`. */
  readonly payload?: string | undefined;
  /** The encoding of `payload`. Default: `utf8`. */
  readonly encoding?: "utf8" | "base64" | undefined;
  /** Also sends the letters that could overwrite a newer record with their key. */
  readonly force?: boolean | undefined;
}

export interface DiscardOptions extends Selection, CallOptions {
  /** Required without `ids`: discards every letter that matches. */
  readonly all?: boolean | undefined;
}

export interface DeadLetter {
  /** Identifies this failure of the message. */
  readonly id: string;
  readonly message_id: string;
  readonly payload: string;
  readonly encoding: "utf8" | "base64";
  /** The length of the complete payload in bytes. */
  readonly size: number;
  /** `payload` is only the start. A letter that is listed by its id has up to 16 MiB. */
  readonly truncated: boolean;
  readonly metadata: Readonly<Record<string, string>>;
  readonly error: string;
  /** The error code, or the pattern of the error if there is no code. */
  readonly reason: string;
  /** Equal for errors that differ only in the values of their messages. */
  readonly cause: string;
  /** Where it failed. `input` includes the steps before the handler. */
  readonly step?: "input" | "handler" | "output" | undefined;
  readonly attempts?: number | undefined;
  /** The position in the route's source. */
  readonly position?: string | undefined;
  /** An ISO 8601 time. */
  readonly failed_at?: string | undefined;
}

export interface DeadLetterPage {
  /** Oldest first. */
  readonly letters: readonly DeadLetter[];
  /** Set if more letters follow. Pass it as `after`. */
  readonly next?: string | undefined;
  /** The number of selected letters on all pages. */
  readonly total: number;
  /** The time of the latest one. As the `until` of a replay, it excludes later letters. */
  readonly until?: string | undefined;
  /** The counts of all pages, with the most frequent causes of each reason. */
  readonly reasons: readonly {
    readonly reason: string;
    readonly count: number;
    readonly causes: readonly { readonly id: string; readonly pattern: string; readonly count: number }[];
  }[];
}

export interface ReplayResult {
  readonly replayed: number;
  /** Those of `replayed` that a step has discarded. */
  readonly filtered: number;
  readonly failed: number;
  /** Those of `failed` that could overwrite a newer record, and so need `force`. */
  readonly held: number;
  /** The first 100 failures. */
  readonly errors: readonly { readonly id: string; readonly error: string }[];
  /** The requested ids that are unknown, or were already replayed or discarded. */
  readonly missing: readonly string[];
}

export interface DiscardResult {
  readonly discarded: number;
  /** The requested ids that are unknown, or were already replayed or discarded. */
  readonly missing: readonly string[];
}
