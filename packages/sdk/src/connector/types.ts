import type {
  CheckContext,
  Consumer,
  EndpointHints,
  EndpointStatus,
  InputCapabilities,
  MqbError,
  OpenContext,
  OutputCapabilities,
  Publisher,
  ReadOnlySupport,
} from "@mqb/core/plugin";
import type { EndpointCommands } from "../commands/definition.ts";
import type { ProbeContext } from "../commands/probe.ts";
import type { Checkpoint, CheckpointContext } from "../state/checkpoint-types.ts";

/** What the SDK adds to the context of a source, sink or probe. */
export interface ClientContext<Config, Client> {
  readonly config: Config;
  readonly client: Client;
  /** The result of the connector's `target`. */
  readonly target: string;
}

/**
 * Passed to a source or sink when it opens. A source can outlive the route's connection (see `AckHandlers.nack`), so use
 * `signal` only while opening.
 */
export type ConnectorContext<Config, Client> = OpenContext & ClientContext<Config, Client>;

/** Passed to `ClientOptions.connect`. */
export interface ConnectContext extends ProbeContext, Pick<OpenContext, "assertWritable" | "storesDeadLetters"> {
  readonly target: string;
  /** Absent in a probe. */
  readonly local?: OpenContext["local"];
  /** Reports that the client is permanently unusable. Its sources and sinks fail, and the next one gets a new client. */
  readonly fail: (error: unknown) => void;
}

/** The lifecycle of a connector's client. */
export interface ClientOptions<Config, Client> {
  /**
   * Imports the client library and connects. Disable the library's automatic reconnect: the route reconnects. The SDK
   * stops waiting when `context.signal` aborts, and closes a client that connects later.
   */
  connect(config: Config, context: ConnectContext): Promise<Client>;
  /**
   * A round trip on the client's connection, called every five seconds. If it rejects, or has no response for `pingTimeoutMs`,
   * the client fails and the route reconnects. Omit it only if the protocol has heartbeats, or every request has a deadline.
   */
  ping?(client: Client): Promise<unknown>;
  /** Rounded up to a multiple of five seconds. Default: 30,000. */
  readonly pingTimeoutMs?: number;
  /** Disconnects gracefully. */
  close(client: Client): unknown;
  /** Disconnects immediately. Called if `close` fails or takes longer than 900 ms, and instead of it after a failed `ping`. */
  destroy?(client: Client): void;
  /**
   * The fields that identify a connection. Endpoints that agree in all of them share one reference-counted client. A
   * function may return `undefined` for a private client, which is also the default.
   */
  readonly shareBy?:
    | readonly (keyof Config)[]
    | ((config: Config, context: OpenContext) => readonly (keyof Config)[] | undefined);
}

/** A reference to a connected client. */
export interface Connection<Config, Client> extends ClientContext<Config, Client> {
  /** Converts an error of the client library. A connection error also evicts a shared client. */
  classify(error: unknown): MqbError;
  /** Calls `listener` when the client fails, or immediately if it already has. */
  onFailure(listener: (error: MqbError) => void): void;
  /** Idempotent. */
  release(): Promise<void>;
}

/** Acquires the client of an endpoint. */
export type Connect<Config, Client> = () => Promise<Connection<Config, Client>>;

/** The options that every adapter has. */
export interface RoleOptions<Config, Capabilities> {
  capabilities(config: Config): Partial<Capabilities>;
  hints?(config: Config, context: CheckContext): EndpointHints;
  /** Whether it has no side effects with `context.readOnly`. Without it, a dry run is rejected. */
  readonly readOnly?: ReadOnlySupport<Config> | undefined;
}

/** A source or sink of a connector. The adapters create it; implement it directly only if none of them fits. */
export interface Role<Config, Client, Capabilities, End>
  extends Pick<RoleOptions<Config, Capabilities>, "hints" | "readOnly"> {
  capabilities(config: Config, context: CheckContext): Partial<Capabilities>;
  /** The returned endpoint must release the connection when it closes. */
  open(config: Config, context: OpenContext, connect: Connect<Config, Client>): Promise<End>;
}

export interface Source<Config, Client> extends Role<Config, Client, InputCapabilities, Consumer> {
  /** @param connect Acquires a client, for checkpoints that are stored in the source system. */
  checkpoint?(config: Config, context: CheckpointContext, connect: () => Promise<Client>): Checkpoint | undefined;
  readonly resume?: EndpointCommands<Config>["resume"];
}

export type Sink<Config, Client> = Role<Config, Client, OutputCapabilities, Publisher>;

/** The optional status methods of an open source or sink. */
export interface StatusHandlers {
  /**
   * The `pending` in the status, for a number that only the open endpoint can know; a source should prefer the connector's
   * `backlog`. Called at most once a second; failures are ignored.
   */
  backlog?(): Promise<number | undefined>;
  /** The `capacity` in the status, such as the prefetch window. */
  readonly capacity?: number | undefined;
  /** The `progress` in the status, for an input whose size is known. */
  progress?(): EndpointStatus["progress"];
  /** Additional status fields. They must not contain secrets. */
  details?(): Readonly<Record<string, unknown>>;
}
