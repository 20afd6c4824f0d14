import { type BacklogDefinition, backlogProbe } from "./backlog.ts";
import {
  type CheckContext,
  defineEndpoint,
  type EndpointDefinition,
  type EndpointSide,
  type OpenContext,
  orAborted,
  type PluginDefinition,
} from "@mqb/core/plugin";
import type { SdkEndpointHints } from "../options/capabilities.ts";
import type { EndpointCommands } from "../commands/definition.ts";
import { failedProbe, type ProbeContext, type ProbeResult, templateProbe } from "../commands/probe.ts";
import type { Checkpoint, CheckpointContext } from "../state/checkpoint-types.ts";
import { once } from "../async.ts";
import { classifyError, errors } from "../errors.ts";
import { checkDestination, TemplatedPublisher } from "./templated-publisher.ts";
import { Destination } from "../template/destination.ts";
import { isTemplate } from "../template/names.ts";
import { acquireClient, type ClientDefinition, connectClient } from "./connection.ts";
import type { ClientContext, Role, Sink, Source } from "./types.ts";
import { defineSchemes, type UriOptions } from "./uri.ts";

type Passthrough = "description" | "schema" | "aliases" | "nameField" | "label" | "check" | "pin";

/** The `commands` of a connector. `resume` and `checkpoint` default to those of its source, such as a `cursorSource`. */
export interface ConnectorCommands<Config, Client> extends Omit<EndpointCommands<Config>, "probe"> {
  /** Adds checks to `mqb doctor`, which by default only connects. Must not create, modify or consume anything. */
  probe?(context: ProbeContext & ClientContext<Config, Client>): Promise<readonly ProbeResult[]>;
}

/** The argument of {@link defineConnector}. */
export interface ConnectorOptions<Config, Client>
  extends ClientDefinition<Config, Client>,
    Partial<Pick<BacklogDefinition<Config, Client>, "backlog">>,
    Pick<EndpointDefinition<Config>, Passthrough> {
  readonly uri?: UriOptions;
  readonly source?: Source<Config, Client>;
  readonly sink?: Sink<Config, Client>;
  /**
   * Lets an option be a template if the sink writes to only one name: the SDK then opens one sink per name. Annotate the
   * option with `"x-mqb-template": "required"`. `validate` returns why a name is invalid.
   */
  readonly destination?: {
    readonly option: keyof Config & string;
    validate(name: string, template: string): string | undefined;
  };
  /** Names the system and the destination in traces. See `EndpointHints.messaging`. */
  readonly messaging?: (config: Config, context: CheckContext) => SdkEndpointHints["messaging"];
  /** Hooks for commands such as `mqb copy` and `mqb doctor`. A route needs none of them. */
  readonly commands?: ConnectorCommands<Config, Client>;
}

/** The members of a plugin that provide one connector. */
export type Connector = Required<Pick<PluginDefinition, "endpoints" | "schemes">>;

/**
 * Defines an endpoint from a client, a source and a sink. The SDK shares and closes the client, classifies errors, and
 * provides the status, the URI form and the `doctor` probe.
 *
 * @example
 * export default definePlugin({
 *   name: "mqb-plugin-acme",
 *   apiVersion: API_VERSION,
 *   ...defineConnector({
 *     name: "acme",
 *     description: "Acme queues",
 *     schema,
 *     uri: { schemes: ["acme"], path: "queue" },
 *     target: (config) => `queue ${config.queue}`,
 *     client: { shareBy: ["url"], connect, close: (client) => client.end() },
 *     classify,
 *     source, // pushSource, pollSource or cursorSource
 *     sink, // batchSink
 *   }),
 * });
 */
export function defineConnector<Config, Client>(options: ConnectorOptions<Config, Client>): Connector {
  rejectMisplacedHooks(options);

  const { name, uri, source, sink, target: _target, client: _client, classify: _classify, ...rest } = options;
  const { destination, backlog, messaging, ...passthrough } = rest;
  const side = <Capabilities, End>(
    role: Role<Config, Client, Capabilities, End>,
  ): EndpointSide<Config, Capabilities, End> => ({
    capabilities: (config, context) => role.capabilities(config, context),
    readOnly: role.readOnly,
    hints: (config, context) => ({ messaging: messaging?.(config, context), ...role.hints?.(config, context) }),
    open: (config, context) => role.open(config, context, () => acquireClient(options, config, context)),
  });
  const endpoint = defineEndpoint<Config>({
    ...passthrough,
    ...(source && { input: side(source) }),
    ...(sink && { output: side(sink) }),
    ...(backlog && { openBacklog: (config, context) => backlogProbe({ ...options, backlog }, config, context) }),
    commands: endpointCommands(options),
  });
  const schemes = uri ? defineSchemes(name, uri) : {};
  return {
    endpoints: {
      [name]: destination ? withTemplate(endpoint as EndpointDefinition<Config>, name, destination) : endpoint,
    },
    schemes,
  };
}

function endpointCommands<Config, Client>(options: ConnectorOptions<Config, Client>): EndpointCommands<Config> {
  const { source, commands } = options;

  const fromSource: EndpointCommands<Config> = {};
  if (source?.resume) fromSource.resume = source.resume;
  if (source?.checkpoint) fromSource.checkpoint = (config, context) => checkpoint(options, config, context);

  return {
    ...fromSource,
    ...commands,
    probe: (config, context) => probeClient(options, config, context),
  };
}

function withTemplate<Config>(
  endpoint: EndpointDefinition<Config>,
  name: string,
  { option, validate }: NonNullable<ConnectorOptions<Config, unknown>["destination"]>,
): EndpointDefinition<Config> {
  const output = endpoint.output!;
  return {
    ...endpoint,
    check: (config, context) => [
      ...checkDestination(String(config[option]), option, context.side),
      ...(endpoint.check?.(config, context) ?? []),
    ],
    commands: {
      ...endpoint.commands,
      probe: async (config, context) =>
        isTemplate(String(config[option])) ? [templateProbe(option)] : await endpoint.commands!.probe!(config, context),
    },
    output: {
      ...output,
      open(config, context) {
        const template = String(config[option]);
        if (!isTemplate(template)) return output.open(config, context);
        const open = (value: string, own: OpenContext) => output.open({ ...config, [option]: value }, own);
        const target = `${name} ${template}`;
        const destination = new Destination(template, { clock: context.clock, target }, (value) =>
          validate(value, template),
        );
        return new TemplatedPublisher({ destination, target, open }, context);
      },
    },
  };
}

/** Opens the source's checkpoint outside a route. A client is connected only if the checkpoint requests one. */
function checkpoint<Config, Client>(
  options: ConnectorOptions<Config, Client>,
  config: Config,
  context: CheckpointContext,
): Checkpoint | undefined {
  let closeClient: (() => Promise<void>) | undefined;
  const connect = once(async () => {
    const { signal } = new AbortController();
    const managed = await connectClient(options, config, { ...context, side: "input", path: "input", signal });
    closeClient = managed.close;
    return managed.client;
  });
  const stored = options.source?.checkpoint?.(config, context, connect);
  if (!stored) return undefined;
  return {
    ...stored,
    async close() {
      try {
        await stored.close?.();
      } finally {
        await closeClient?.();
      }
    },
  };
}

/** The default `doctor` probe: connects, runs the connector's own checks if it has any, and disconnects. */
export async function probeClient<Config, Client>(
  options: ClientDefinition<Config, Client> & Pick<ConnectorOptions<Config, Client>, "commands">,
  config: Config,
  context: ProbeContext,
): Promise<readonly ProbeResult[]> {
  const target = options.target(config, context);
  const results: ProbeResult[] = [];
  try {
    const { client, close } = await connectClient(options, config, context);
    results.push({ check: "reachable", ok: true, detail: `connected to ${target}` });
    try {
      const probing = options.commands?.probe?.({ ...context, config, client, target });
      if (probing) results.push(...(await orAborted(probing, context.signal)));
    } finally {
      await close();
    }
  } catch (error) {
    context.signal.throwIfAborted();
    const failure = classifyError(error, target, options.classify);
    results.push(failedProbe(CHECKS.get(failure.code) ?? (results.length > 0 ? "usable" : "reachable"), failure));
  }
  return results;
}

const CHECKS = new Map([
  [errors.AUTH_FAILED.code, "credentials"],
  [errors.PERMISSION_DENIED.code, "permissions"],
  [errors.NOT_FOUND.code, "exists"],
]);

/** TypeScript rejects these too, but in a JavaScript plugin they would silently never be called. */
function rejectMisplacedHooks(options: { readonly name: string }): void {
  const hooks: Record<keyof EndpointCommands, true> = {
    copy: true,
    traits: true,
    examples: true,
    resume: true,
    withOverwrite: true,
    identity: true,
    restartWarning: true,
    resumesByDefault: true,
    stateStore: true,
    deadLetterStore: true,
    replayEffect: true,
    openTables: true,
    checkpoint: true,
    probe: true,
  };
  const misplaced = Object.keys(hooks).find((hook) => hook in options);
  if (misplaced) throw new TypeError(`connector "${options.name}": move \`${misplaced}\` into \`commands\``);
}
