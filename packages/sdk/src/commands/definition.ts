import type { Diagnostic, InputCapabilities, OpenContext, Side, StoreContext } from "@mqb/core/plugin";
import type { Checkpoint, CheckpointContext } from "../state/checkpoint-types.ts";
import type { CopyDefinition, Example, LookupOverrides, RawConfig } from "./copy.ts";
import type { ConsumingQueue, RetainedLog } from "./dead-letter.ts";
import type { EndpointIdentity, IdentityContext } from "./identity.ts";
import type { ProbeContext, ProbeResult } from "./probe.ts";
import type { ReplayEffect } from "./replay.ts";
import type { StepRoute, StoreRequest } from "./stored-rows.ts";
import type { TableReader } from "./table-reader.ts";
import type { EndpointTraits } from "./traits.ts";

declare module "@mqb/core/slots" {
  interface EndpointCommandsSlot<_Config> extends EndpointCommands<_Config> {}
  interface MiddlewareCommandsSlot extends MiddlewareCommands {}
  interface StoreCommandsSlot extends StoreCommands {}
}

/**
 * The `commands` of an endpoint: its hooks for `mqb copy`, `describe`, `dlq`, `verify`, `checkpoint` and `doctor`. A route
 * needs none of them. The synchronous ones must have no side effects.
 *
 * @example
 * commands: {
 *   examples: [{ description: "Print a queue", command: "mqb copy acme://localhost/orders -" }],
 *   resume: (written, id) => (id === undefined ? written : { group: id, ...written }),
 * }
 */
export interface EndpointCommands<C = unknown> {
  /** The defaults of `mqb copy`, and its `--peek` and `--last`. */
  readonly copy?: CopyDefinition;
  /** What the other end of a copy or a short route may know about this one. The options may be invalid. Default: no traits. */
  traits?(written: RawConfig, side: Side): EndpointTraits;
  /** The first lines of `mqb describe`. */
  readonly examples?: readonly Example[];
  /**
   * For a short route and `mqb copy --resume`: returns the raw configuration plus the fields that store the position under `id`,
   * such as a consumer group. User values take precedence. Return the same object if the source always stores its
   * position. If `id` is `undefined` (`--no-resume`), remove the optional fields that store one.
   * @param store The `stateStore` of a copy's target, if it has one. For a route, a file of its own.
   * @throws A `config` error if this configuration cannot resume.
   */
  resume?(
    rawConfig: Readonly<Record<string, unknown>>,
    id: string | undefined,
    store?: string,
  ): Readonly<Record<string, unknown>>;
  /**
   * For an output, implements `mqb copy --overwrite`: returns the raw configuration that replaces the target's content. A route
   * whose configuration already equals that result is a full refresh, which ends and stores no position.
   * @throws A `config` error if this target cannot be replaced.
   */
  withOverwrite?(rawConfig: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>>;
  /**
   * What this endpoint reads or writes, from which a copy derives the name of its position. Leave out credentials and
   * tuning, and never change the result for a configuration, or its copies start over.
   * Default: all options except secrets, so that any other edit starts a new position.
   * @example
   * identity: ({ url, topic }) => ({ ...addressOf(url, 4150), topic })
   */
  identity?(config: C, context: IdentityContext): EndpointIdentity;
  /**
   * For a source that cannot keep a position with these options: what a restart repeats or misses, and the remedy. A short
   * route logs it at startup and does not call `resume`.
   */
  restartWarning?(rawConfig: Readonly<Record<string, unknown>>): string | undefined;
  /** Whether `mqb copy` calls `resume` for this raw configuration even without `--resume`. */
  resumesByDefault?(rawConfig: Readonly<Record<string, unknown>>): boolean;
  /** For an output: the URL of a state store in the same system, so that a source's position stays with the data. */
  stateStore?(rawConfig: Readonly<Record<string, unknown>>): string | undefined;
  /**
   * For an output whose messages can be read again without losing them, which `mqb dlq` requires. Does no I/O.
   * @param suffix Appended to the name of the file, topic or table, to address a separate log in the same system.
   * @returns The reason instead, if this configuration does not retain its messages in one readable log or queue.
   */
  deadLetterStore?(config: C, suffix: string): RetainedLog | ConsumingQueue | string;
  /**
   * For an output that may replace a record by its key: how `mqb dlq replay` keeps a newer record. For `undefined`, it is
   * `overwrites` if the sink declares `appliesChanges` or `idempotent.values`, and otherwise letters are written as usual.
   * @param input The capabilities of the route's source.
   */
  replayEffect?(config: C, input: InputCapabilities): ReplayEffect | undefined;
  /**
   * Connects to the database of a raw configuration, so that `mqb verify` can compare its tables. The SQL databases do not
   * need it.
   */
  openTables?(
    rawConfig: Readonly<Record<string, unknown>>,
    context: Pick<OpenContext, "path" | "signal" | "log" | "clock" | "baseDir">,
  ): Promise<TableReader>;
  /** Returns the externally stored position, or `undefined` if this configuration has none. Does no I/O. */
  checkpoint?(config: C, context: CheckpointContext): Checkpoint | undefined;
  /**
   * Tests this configuration against the real system for `mqb doctor`. Must not modify or consume anything or leave a
   * connection open. Report failures as results; reject only when `signal` aborts. Nested endpoints are probed
   * separately.
   */
  probe?(config: C, context: ProbeContext): Promise<readonly ProbeResult[]>;
}

/** What a middleware learns about its copy or short route. */
export interface StepRequest {
  /** See `CopySource.movesRecords`. */
  readonly movesRecords: boolean;
  /** The messages may be change events, because the source is a change stream or passes on the metadata of its senders. */
  readonly mayHaveChanges: boolean;
  /** See `CopyRequest.route`. */
  readonly route?: string | undefined;
  /**
   * Names the state of this step. No other step gets the name, and steps with another type or subject do not move it.
   * @param subject The options that give the state its meaning, such as a key.
   * @returns `path` is a relative path for durable state. It is absent if the state must end with the run.
   */
  state(subject: unknown): { readonly name: string; readonly path: string | undefined };
}

/** The `commands` of a middleware. */
export interface MiddlewareCommands {
  /** The first lines of `mqb describe`. */
  readonly examples?: readonly Example[];
  /**
   * Adds the defaults of a copy or a short route to the options as the user wrote them, which may be invalid.
   */
  copy?(written: unknown, request: StepRequest): unknown;
  /**
   * How a copy or a short route places the middleware. Without a role, it runs in the written order, on a side that it supports.
   * - `codec`: it decodes on an input and encodes on an output, so it stays with the endpoint at which it is written.
   * - `unwrap`: it exposes the fields that an object contains, so `--filter` runs after it, and an array becomes rows before it.
   * - `split`: the same for the several messages that a payload contains.
   * - `retry`: it repeats a failed write, and wraps the write wherever it is written.
   * - `attempt`: it wraps each attempt to write, as a timeout does.
   * - `trace`: as one of a route's `steps`, it runs on both the source and the target.
   */
  readonly role?: "codec" | "unwrap" | "split" | "retry" | "attempt" | "trace";
  /**
   * It packs several messages into one payload, or unpacks them, and leaves their fields unchanged. As with a `codec`, `--fields`
   * runs before it on a target. Default: `false`.
   */
  readonly packs?: boolean;
  /**
   * Declares that the middleware reads from its nested endpoints, which then get the defaults of `CopyDefinition.lookup`.
   * @param at The path of one such endpoint in `written`.
   */
  lookup?(written: unknown, at: readonly (string | number)[]): LookupOverrides;
  /** Whether these options mask or remove values. As one of a route's `steps`, it then runs before a `dlq` sees the message. */
  conceals?(written: unknown): boolean;
  /**
   * For a middleware that remembers earlier messages: where it keeps that state, so that `mqb explain` can warn if
   * replicas do not share it.
   * @returns `store`: its URL or path, or `undefined` if each process always has its own state. `consequence`: a clause
   * that says what happens then, such as `each process has its own limit`.
   */
  state?(config: unknown): {
    readonly store?: string | undefined;
    readonly consequence: string;
    /** The middleware itself derives a table's name from the route. See `StoreCommands.namesTableAfterRoute`. */
    readonly namesTableAfterRoute?: boolean | undefined;
  };
  /**
   * For a middleware that declares `selectsBy`: its selection in one spelling, which is part of the name of a copy's
   * position. Default: all options except secrets.
   */
  identity?(config: unknown): unknown;
  /**
   * For an input middleware that acknowledges a message once it is in a store of its own, and delivers later from there. With
   * `OpenContext.readOnly` it must use a temporary store, which `mqb test` relies on. See also {@link storedRowsOf}.
   * - `messages`: it delivers the stored messages.
   * - `totals`: it counts them as `filtered`, and delivers rows of totals instead.
   */
  readonly stores?: "messages" | "totals";
  /**
   * For a step of the source of a copy or a short route: adds its store to the options, which may be invalid. Unlike `copy`, it
   * is called after the source has its position.
   * @throws A `config` error if the step needs a store that has no default.
   */
  withStore?(written: unknown, request: StoreRequest): unknown;
  /** The URL of a store that the middleware opens by itself, including its table, for `mqb doctor` to probe. */
  storeUrl?(config: unknown, context: Pick<OpenContext, "route" | "service">): string | undefined;
  /**
   * For a step of the source: validates what it requires of the rest of a route, in either form. The CLI and `@mqb/bridge`
   * call it before a route starts.
   */
  checkRoute?(config: unknown, route: StepRoute): readonly Diagnostic[];
  /**
   * For a step of the source: sentences for `mqb explain` on what it does in this route, without secrets. They must cover
   * its `hazard`, for which a short route then logs no notice.
   */
  explain?(config: unknown, route: StepRoute): readonly string[];
}

/** The `commands` of a state store. */
export interface StoreCommands {
  /** See `EndpointCommands.probe`. Called for config fields annotated with `"x-mqb-store": true`. */
  probe?(url: string, context: Pick<StoreContext, "baseDir" | "clock">): Promise<readonly ProbeResult[]>;
  /**
   * Whether the state of a step goes into a table that has the route's name, with `_` for its punctuation. A configuration is
   * then invalid if two of its routes would get the same table.
   */
  namesTableAfterRoute?(url: string): boolean;
}
