import type { EndpointUri, FindService, InputCapabilities } from "@mqb/core/plugin";
import type { EndpointTraits, StepTraits } from "./traits.ts";

/** An endpoint's configuration as the user wrote it, before validation and without defaults. */
export type RawConfig = Readonly<Record<string, unknown>>;

/** What the user asked of `mqb copy`. */
export interface CopyRequest {
  /** The URI of the endpoint that is being configured. */
  readonly uri: EndpointUri;
  /** The traits of the other end: of the source after its own defaults, or of the target as it is written. */
  readonly peer: EndpointTraits;
  /** The options of the other end, if it has the same type as this endpoint. For several branches, those that they share. */
  readonly sameType?: RawConfig | undefined;
  readonly steps: StepTraits;
  /** Finds a service of another plugin, such as the driver for a URL. */
  readonly service: FindService;
  /**
   * Set if the endpoint is inside a structural one. A `branch`, as of `fanout` or `switch`, is a target like any other. The replies
   * of a `part` are data for the endpoint around it: see `CopyTarget.usesRepliesOf`.
   */
  readonly nesting?: "branch" | "part";
  /** For the hook `lookup`: what the step sends instead of the message's own payload and metadata. */
  readonly overrides?: LookupOverrides | undefined;
  /** For a target: the source declares `CopySource.isStored`. */
  readonly isSourceStored?: boolean;
  /** `true` with `--drain` or `--wait`, `false` with `--follow`. Otherwise `CopySource.endsByDefault` decides, and a target gets the result. */
  readonly drain: boolean | undefined;
  /** `--peek`: read without changing anything in the source. Implies a drain unless `drain` is `false`. */
  readonly peek: boolean;
  /** `--last`: start at this many messages before the end. `peek` is then `true` as well. */
  readonly last: number | undefined;
  /** The name of a route in the short form. `undefined` for a copy. */
  readonly route?: string | undefined;
  /** `--limit`: the copy stops after this many delivered messages. A filter may remove others. */
  readonly limit: number | undefined;
  /** `--filter`: the copy wants only some of the messages. See `CopySource.keepsRejected`. */
  readonly filtered?: boolean;
  /** `--overwrite`, or a route whose target is replaced. */
  readonly overwrite?: boolean;
  /** `true` with `--resume`, `false` with `--no-resume`. `EndpointCommands.resume` is applied afterward. */
  readonly resume: boolean | undefined;
}

/** The parts of a lookup's request that the user wrote, as templates. */
export interface LookupOverrides {
  readonly payload?: unknown;
  readonly metadata?: unknown;
}

/** The target of a copy. */
export interface CopyTarget {
  /** The configuration with the defaults of a copy. Values that the user wrote take precedence. */
  readonly config: RawConfig;
  /** The endpoint type that `config` is for, if it is not this one. It may belong to another plugin. */
  readonly endpoint?: string;
  /** What the user must know before the first message, such as `the messages become "redelivered"`. */
  readonly notice?: string;
  /** For a structural endpoint: the option with the nested endpoint whose replies it uses, such as `to` of `request`. */
  readonly usesRepliesOf?: string | undefined;
}

/** The source of a copy. Its phrases are in lower case, contain no secrets, and appear in the generated docs. */
export interface CopySource extends CopyTarget {
  /** Where reading starts, such as `the first entry`. */
  readonly starts: string;
  /** Where a drain ends, such as `the last entry that existed at the start`. */
  readonly ends: string;
  /** The copy is a drain unless the user passes `--follow`, as for a table. Default: `false`. */
  readonly endsByDefault?: boolean;
  /** The source is data that the user chose, such as a file, a table or a download, and not messages of remote senders. Default: `false`. */
  readonly isStored?: boolean;
  /** `--follow` cannot be honored, as for a query that runs once. The value is the remedy. */
  readonly cannotFollow?: string;
  /**
   * What a source that `advances` changes, such as `removes the messages from queue "orders"`. The copy prints it first.
   * `false` if it needs no notice, as for a pipe. Default: `consumes the messages that it reads`.
   */
  readonly effect?: string | false;
  /** If the source `advances`, an ack deletes the message, so `--filter` would destroy those that it omits and is an error. */
  readonly deletes?: boolean;
  /** A copy to standard output needs `--consume`, because it may take the only copy of a message. Default: `deletes`. */
  readonly isQueue?: boolean;
  /** With `deletes`: the messages are the stored records of a table or collection, so a selection must not omit a field. */
  readonly movesRecords?: boolean;
  /** With `deletes`: `config` leaves a rejected message in place, so `--filter` is allowed and rejects those that it omits. */
  readonly keepsRejected?: boolean;
  /**
   * `true` confirms that `config` honors `CopyRequest.last`. With `scan`, the copy reads the whole source, which must have an
   * order, and keeps the last messages. Otherwise `--last` is an error.
   */
  readonly honorsLast?: boolean | "scan";
  /**
   * Returns a middleware of the source's plugin that runs after all steps, once for each branch of the target. With it, steps
   * see one form of the values, and each target still gets the form that suits it.
   */
  readonly lastStep?: (target: Pick<CopyRequest, "peer" | "sameType">) => { name: string; config: RawConfig };
}

/**
 * How `mqb copy` differs from a route for one endpoint type. A route is a service with mq-bridge's defaults. A copy reads
 * everything that exists and writes it in plain form. No method does I/O, and each must leave its own result unchanged.
 *
 * `--peek` and `--no-resume` are accepted only if the resulting source declares `advances: false`.
 *
 * @example
 * copy: {
 *   source: (written, { peek }) => ({
 *     config: { start: "first", ...written, ...(peek && { browse: true }) },
 *     starts: "the oldest job",
 *     ends: "the last job that existed at the start",
 *     effect: `removes the jobs from queue "${written.queue}"`,
 *   }),
 * }
 */
export interface CopyDefinition {
  /** @throws A `config` error if the request cannot be honored. */
  source?(written: RawConfig, request: CopyRequest): CopySource;
  /** @throws A `config` error if the request cannot be honored. */
  target?(written: RawConfig, request: CopyRequest): CopyTarget;
  /**
   * Adds the defaults of a target or of dead letters that depend on what the source can do. It is called last, once the source
   * has its position and its steps.
   * @param input `undefined` if the messages come from an application.
   */
  forInput?(config: RawConfig, input: InputCapabilities | undefined): RawConfig;
  /**
   * Called instead of `target` for the endpoint of `dead_letter` or `dlq`. Letters keep their own format, so it adds only the
   * defaults without which a lost message would count as stored.
   */
  deadLetter?(written: RawConfig, request: CopyRequest): CopyTarget;
  /** Called instead of `target` for an endpoint that a step reads from, such as `from` of `lookup`. */
  lookup?(written: RawConfig, request: CopyRequest): CopyTarget;
  /**
   * Whether the result of `target` can apply change events. If the source delivers them, the copy then adds `apply_changes: true`,
   * unless the option is set. A target needs it only if it would otherwise insert the events.
   */
  canApplyChanges?(config: RawConfig): boolean;
}

/** A command that `mqb describe` shows. */
export interface Example {
  /** The job, such as `Print a queue without consuming it`. */
  readonly description: string;
  /** A shell command, such as `mqb copy "$AMQP?queue=orders" - --peek`. */
  readonly command: string;
}
