import type {
  EndpointDefinition,
  InputCapabilities,
  MaybePromise,
  Message,
  OpenContext,
  OutputCapabilities,
  Plugin,
  Side,
} from "@mqb/core/plugin";
import type { Address } from "../fault-proxy.ts";
import type { Silence } from "../silence.ts";

/** The argument of `testConnector`. `T` is the type of the targets that the fixture creates. */
export interface ConnectorUnderTest<T extends TestTarget = TestTarget> {
  readonly plugin: Plugin;
  /** The endpoint's key in the plugin. */
  readonly endpoint: string;
  /**
   * Sample configurations, used only to read the declared capabilities; tests open the configurations returned by
   * `fixture.fresh`. An omitted side is not tested.
   */
  readonly config: SideConfigs;
  readonly fixture: ConnectorFixture<T>;
  /** Plugins that provide nested endpoints and stores named in the configurations. */
  readonly plugins?: readonly Plugin[];
  /**
   * Registers only part of the suite. Default: every applicable scenario.
   * - `smoke`: round trips, acks, nacks, rejections and a drain, for variants of a connector that is fully tested elsewhere.
   * - `restart`: the scenarios that call `fixture.restart` or `fixture.kill`.
   * - `silence`: the silent connection scenarios, for a variant that waits for its server in another way.
   */
  readonly subset?: "smoke" | "restart" | "silence";
}

/** Endpoint configurations as a user writes them, without the endpoint key. */
export interface SideConfigs {
  readonly input?: unknown;
  readonly output?: unknown;
}

/** Gives the suite access to the system under test. Most optional members enable additional scenarios. */
export interface ConnectorFixture<T extends TestTarget = TestTarget> {
  /** Creates an unused topic, table or directory. Called once per test. */
  readonly fresh: () => Promise<T>;
  /**
   * Ways to break a target so that valid messages fail; each becomes one test. Required when the full suite tests an
   * output: provide at least one output fault, or `{ none: reason }` if the system cannot have one.
   */
  readonly environmentFaults?: readonly EnvironmentFault<T>[] | { readonly none: string };
  /** Creates message number `n`, for formats that restrict payloads. Default: payload `message <n>`, metadata `n`. */
  readonly message?: (n: number) => Message;
  /** The inverse of `message`. Default: parses the default payload. */
  readonly identify?: (message: Message) => number;
  /** Limits of the format or system itself. Do not use it to excuse a limitation of the connector. */
  readonly preserves?: Preserves;
  /** The sink cannot carry metadata, and logs one warning about it, as every broker's sink must. Default: false. */
  readonly reportsOmittedMetadata?: boolean;
  /** Messages sent while no consumer is connected are lost or rejected (a socket, an HTTP server). Default: false. */
  readonly ephemeral?: boolean;
  /** Creates a message that the sink rejects while it accepts the rest of the batch. */
  readonly rejectedMessage?: () => Message;
  /** The server rejects `rejectedMessage` only after it has received later messages, and stores those. Default: false. */
  readonly writesPastRejection?: boolean;
  /** The system cannot acknowledge part of a batch or transaction, so a nack repeats earlier messages. Default: false. */
  readonly redeliversWholeBatches?: boolean;
  /**
   * Writes messages for the target's input with a client other than mqb, and each metadata entry as a header of that exact
   * name. An entry that the client or the server refuses may be omitted. Set it if senders can provide metadata.
   */
  sendAsClient?(target: T, messages: readonly Message[]): Promise<void>;
  /** The control keys that the fixture's configuration enables. The hostile sender does not send them. */
  readonly enabledControlKeys?: readonly string[];
  /** Creates a target that stores at most `capacity` messages, so that further sends must wait for a consumer. */
  readonly limitedCapacity?: { readonly capacity: number; readonly fresh: () => Promise<TestTarget> };
  /** Configurations that must be rejected by the schema, by `check`, or with a `config` error from `open`. */
  readonly invalidConfigs?: readonly InvalidConfig[];
  /** The address on which the target's open source accepts clients. Enables the idle client scenario. */
  readonly listenAddress?: (target: TestTarget) => MaybePromise<Address>;
  /** The server's address. Together with `TestTarget.via` it enables the network fault scenarios. */
  readonly server?: Address;
  /**
   * For a system without a `server`: the built module whose default export is the plugin. The suite reads the source in a child
   * process and kills it, so the input's configuration must be JSON, with absolute paths.
   */
  readonly pluginUrl?: URL;
  /**
   * Milliseconds after which the system redelivers the messages of a lost reader. The suite waits this long before it
   * compares final values, so configure a short timeout in `TestTarget.via`. Default: 0, for immediate redelivery.
   */
  readonly redeliveryTimeoutMs?: number;
  /** Readers with the same configuration divide the messages among them, as in a consumer group. Default: false. */
  readonly competingReaders?: boolean;
  /** Restarts the server gracefully and resolves when it accepts connections again. */
  readonly restart?: () => Promise<void>;
  /** Kills the server with SIGKILL, starts it and resolves when it accepts connections again. */
  readonly kill?: () => Promise<void>;
  /**
   * With `server`, each side must detect a connection that stays open but goes silent. Timers of `context.clock` are
   * accelerated meanwhile. To save time if a client library has its own timers, `shorten` returns the configuration with
   * a shorter heartbeat or timeout. `{ none: reason }` skips these scenarios.
   */
  readonly silence?: Silence<(config: Record<string, unknown>, side: Side) => unknown>;
  /** Returns the message with a partition key, for systems that preserve order per key. */
  readonly withKey?: (message: Message, key: string) => Message;
  /** The sides on which endpoints with equal settings share one connection. Default: none. */
  readonly sharesConnection?: readonly Side[];
  /**
   * `true`: the endpoint's backlog probe, or else the source's `status().pending`, counts the unacknowledged messages.
   * `bytes`: the probe reports their size. `log`: it reports the bytes of a log that others write too. Default: false.
   */
  readonly reportsBacklog?: boolean | "bytes" | "log";
  /** Timeout for one step, such as a send or a redelivery, in milliseconds. Default: 60,000. */
  readonly waitTimeoutMs?: number;
  /** Timeout for one test in milliseconds. Default: 300,000. */
  readonly timeoutMs?: number;
}

/**
 * A condition under which every message fails until an operator intervenes: a revoked permission, a missing table, a
 * read-only server. The connector must report it as an error of kind `connection`, also when it is reopened.
 */
export interface EnvironmentFault<T extends TestTarget = TestTarget> {
  /** Appears in the test name, for example "permission revoked". */
  readonly name: string;
  /** The side that the fault affects. Default: `output`. */
  readonly side?: Side;
  /**
   * Breaks the target while a route is using it, and returns the function that repairs it. Messages delivered before
   * the call may be destroyed. Other targets must not be affected, because test files run in parallel.
   */
  inject(target: T): MaybePromise<() => unknown>;
}

/** The parts of a message that survive a round trip through the system. Every member defaults to true. */
export interface Preserves {
  /** Empty payloads. */
  readonly empty?: boolean;
  /** Arbitrary bytes; false means text only. */
  readonly bytes?: boolean;
  /** Line breaks, quotes, NUL and other characters that formats use as delimiters. */
  readonly specialCharacters?: boolean;
  /** Payloads of 1 MiB. */
  readonly large?: boolean;
  readonly metadata?: boolean;
  /** Metadata values outside printable ASCII. */
  readonly nonAsciiMetadata?: boolean;
  /** The case of metadata names; false means that they arrive in lower case. */
  readonly metadataCase?: boolean;
  /** Leading and trailing spaces in metadata values. */
  readonly metadataSpaces?: boolean;
  /** Message ids. */
  readonly ids?: boolean;
}

/**
 * The topic, table or directory owned by one test; `input` and `output` both refer to it. Endpoints opened through the
 * `context` argument of its methods share `local` and `share` with the endpoints under test.
 */
export interface TestTarget extends SideConfigs {
  /** Writes messages for the input to read. Default: sends them through the output. Required without an output. */
  seed?(messages: readonly Message[], context: OpenContext): Promise<void>;
  /** Returns everything the output wrote, in order. Default: reads through the input. Required without an input. */
  read?(context: OpenContext): Promise<readonly Message[]>;
  /** Sends a request as an external client and returns the reply. Default: uses the output, if it supports replies. */
  request?(message: Message, context: OpenContext): Promise<Message>;
  /** The target's directory, if any. No file in it may remain open after `close`. */
  readonly folder?: string;
  /** Returns the same configurations with the server's address replaced by that of a proxy. */
  via?(address: Address): SideConfigs;
  /** If the redelivery timeout cannot be configured: makes the leases of a lost reader end within `redeliveryTimeoutMs`. */
  shortenLeases?(): MaybePromise<unknown>;
  /** Called after the test, when all endpoints are closed. */
  cleanup?(): MaybePromise<void>;
}

/** A configuration that the endpoint must reject. */
export interface InvalidConfig {
  /** Identifies the case in assertion messages. */
  readonly name: string;
  readonly side: Side;
  readonly config: unknown;
}

/** The endpoint under test and its declared capabilities. */
export interface ConnectorSubject {
  readonly definition: EndpointDefinition;
  readonly fixture: ConnectorFixture;
  /** Absent when the side is not tested. */
  readonly input?: InputCapabilities;
  readonly output?: OutputCapabilities;
}
