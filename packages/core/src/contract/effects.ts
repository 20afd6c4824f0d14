/**
 * A part of a message, from which a key or another part can be computed.
 * - `payload`, or one top-level JSON field, such as `payload:order_id`.
 * - `metadata`, or one key, such as `metadata:tenant`. `metadata` excludes the keys that every result inherits: `mqb.id`,
 *   `mqb.change.*` and `mqb.src.*`.
 * - `id`: the message id.
 * - `position`: the source position.
 * - `generated`: anything that may differ when the message is replayed, such as the clock, a random number or the
 *   response of another system.
 */
export type MessagePart =
  | "payload"
  | `payload:${string}`
  | "metadata"
  | `metadata:${string}`
  | "id"
  | "position"
  | "generated";

/** Why a replayed message can have an effect. */
export interface ReplayHazard {
  /** A clause that follows the name of the component, such as `counts a replayed message again`. */
  readonly reason: string;
  /** For a sink: a few words for the route's first log line, such as `no key, so a crash can repeat rows`. Default: `reason`. */
  readonly summary?: string | undefined;
  /** An instruction, such as `name the key in ON CONFLICT (…)`. */
  readonly remedy?: string | undefined;
}

/**
 * What a middleware or a structural endpoint does with each message. The delivery guarantee and the validation of
 * templates are derived from it. `{}` means that messages pass unchanged.
 *
 * @example
 * effects: () => ({ writes: { "metadata:tenant": ["payload:tenant"], "payload:seen_at": ["generated"] } })
 */
export interface MessageEffects {
  /** The parts that it may set or replace, each with the parts from which the new value is computed. */
  readonly writes?: { readonly [Part in MessagePart]?: readonly MessagePart[] };
  /** The parts that decide whether a message is passed on, or to which endpoint. */
  readonly selectsBy?: readonly MessagePart[];
  /**
   * For a component that selects by the payload: whether it treats change events as rows. Deletes then always pass, and
   * an update that does not match becomes a delete, so the target keeps exactly the matching rows.
   * - `always`: it does.
   * - `if-applied`: it does only before an output that declares `appliesChanges`.
   *
   * By default it does not, and such an output makes the route invalid, because a dropped update would leave a stale
   * row.
   */
  readonly selectsRows?: "always" | "if-applied" | undefined;
  /**
   * Set it if the component cannot process change events correctly: applying its results would not give the rows that
   * it computes from the source's rows. Before an output that applies change events, the route is then invalid.
   */
  readonly changeHazard?: ReplayHazard | undefined;
  /**
   * Whether it keeps no state, calls nothing and does the same on both sides. Default: `false`. If a route begins with such
   * steps, the messages that are in its source's buffer at a stop pass them before they become dead letters.
   */
  readonly isPure?: boolean;
  /** Whether it removes messages that repeat an earlier one. Default: `false`. */
  readonly removesDuplicates?: boolean;
  /**
   * Whether it can discard or reject single messages in its normal work. Default: `false`. A middleware that declares
   * `selectsBy` or `removesDuplicates` need not repeat it. See `InputCapabilities.hasGaps`.
   */
  readonly removesMessages?: boolean;
  /** The parts without which it cannot process a message. Templates marked `required` need not be listed. */
  readonly requires?: readonly MessagePart[];
  /**
   * Whether it passes on messages that stem from several others or from none, as a join does. Default: `false`. They
   * have no `SourcePosition`, so a sink that must store positions makes the route invalid.
   */
  readonly losesPositions?: boolean;
  /**
   * Whether it stores `MessageBatch.positions` with its state, and does not apply a message twice. Default: `false`. Its
   * `hazard` then holds only where the positions do not reach it. See `PositionLink.steps`.
   */
  readonly storesPositions?: boolean;
  /**
   * Whether it treats a batch as a unit. Default: `false`, which lets the route divide a batch to acknowledge slow work
   * in parts.
   */
  readonly keepsBatches?: boolean;
  /** Set if a replay has an effect even with an idempotent sink, for example on a stored sum. */
  readonly hazard?: ReplayHazard | undefined;
}

/** The conditions under which a sink absorbs a replay: all listed parts must have the same value as the first time. */
export interface Idempotence {
  /** The parts by which the sink recognizes a record, including those that select its table or collection. */
  readonly key: readonly MessagePart[];
  /** The parts that it writes over an existing record. Omit it if the sink keeps the first record. */
  readonly values?: readonly MessagePart[];
  /** What the sink verifies when it opens, as a clause such as `the table has a unique key`. */
  readonly verifies?: string;
}

/**
 * The effects of application code that replaces messages.
 * @param deterministic The result's payload and metadata depend only on the payload and metadata of the message.
 */
export function handlerEffects(deterministic: boolean): Required<Pick<MessageEffects, "writes">> {
  const sources: MessagePart[] = deterministic ? ["payload", "metadata"] : ["generated"];
  return { writes: { payload: sources, metadata: sources, id: ["generated"] } };
}
