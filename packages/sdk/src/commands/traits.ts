/**
 * All that one end of a copy or a short route learns about the other, unless both have the same type. Every member is optional,
 * and a message broker usually declares none.
 *
 * @example
 * traits: (written) => tableTraits(written.table, written.url)
 */
export interface EndpointTraits {
  /**
   * What the endpoint holds for each message. Default: `bytes`.
   * - `bytes`: the payload, whatever it is.
   * - `envelopes`: the payload with its metadata, so that a broker can save and restore keys and topics.
   * - `records`: the fields of a JSON object, as in a table, a collection or a CSV file.
   * - `changes`: records from a log of changes, in which a later one replaces an earlier one.
   * - `lines`: one JSON value, as in JSON Lines.
   * - `documents`: a whole document, so a source does not unwrap the array in `{"items":[…]}`.
   */
  readonly content?: "bytes" | "envelopes" | "records" | "changes" | "lines" | "documents" | undefined;
  /** Where the data rests. A `database` has nulls, so `\N` in CSV is one. Omit it for a queue, a pipe or a service. */
  readonly storage?: "database" | "files" | undefined;
  /** Fields are columns, which need plain strings and numbers instead of wrappers such as `{"$date":…}`. */
  readonly hasColumns?: boolean | undefined;
  /** For a source: the default name of the target's table or collection. With `manyTables`, it is a template. */
  readonly name?: string | undefined;
  /** Equal for two endpoints in one database, where `name` would be the source itself. Only compare it: it may contain secrets. */
  readonly location?: string | undefined;
  /**
   * A source reads a list of tables. A target keeps the rows of several tables apart, which is implied if its options refer to
   * `${metadata:mqb.change.table}`.
   */
  readonly manyTables?: boolean | undefined;
  /** Each message has an address of its own, such as a topic, which the other end must save or supply. */
  readonly needsAddress?: boolean | undefined;
  /** The senders of a source wait for a reply. For a target, the reply is the purpose of a request. */
  readonly replies?: boolean | undefined;
  /** A target stores only some fields of a message, so a source that `movesRecords` would lose the others. */
  readonly omits?: "fields" | undefined;
  /**
   * The fields that a target's options name outside of templates. If no message has one of them, a route warns. A copy fails
   * for a token (`${payload:day}`). A path (`items[*].sku`) is optional: the copy warns, unless it looks misspelled.
   */
  readonly namedFields?: readonly string[] | undefined;
  /** The local file that a source reads or a target appends to, or a folder if it ends with `/`. `--overwrite` empties the file. */
  readonly localPath?: string | undefined;
}

/**
 * What happens between the two ends, derived from the `preservesPayload`, `effects` and `commands.role` of the steps. A handler,
 * `--filter`, `--fields` and the conditions of a `switch` count as steps. One that only counts, delays or retries sets nothing.
 */
export interface StepTraits {
  /** A step may read the fields of a payload. A source must then deliver the same values for every target. */
  readonly readsFields: boolean;
  /** A step may also change them. */
  readonly changesFields: boolean;
  /** A step decodes or encodes whole payloads, as compression does. */
  readonly hasCodec: boolean;
  /** A step makes several messages from one. */
  readonly splits: boolean;
  /** A template of the target, or of a step that changes fields, refers to metadata. */
  readonly storesMetadata: boolean;
  /**
   * Whether a step, a template or a handler may read this metadata key. A source can omit a key of no interest to the target
   * if this is `false`. When in doubt, as for any handler, it is `true`.
   */
  mayReadMetadata(key: string): boolean;
  /** The target has several branches, as a fan-out does. `CopyRequest.peer` has only the traits that they share. */
  readonly hasBranches: boolean;
}

/**
 * The traits of a table in a database.
 * @param table The option as it is written. Its name is offered without the schema, if it has only letters, digits and underscores.
 * @param database The options that identify the database, such as its URL.
 */
export function tableTraits(table: unknown, ...database: unknown[]): EndpointTraits {
  const name = typeof table === "string" ? /^(?:\w+\.)?(\w+)$/.exec(table)?.[1] : undefined;
  return { content: "records", storage: "database", hasColumns: true, name, location: database.join(" ") };
}
