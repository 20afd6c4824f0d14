import {
  API_VERSION,
  type ConfigSchema,
  type Consumer,
  defineEndpoint,
  definePlugin,
  type EndpointDefinition,
  type EndpointHints,
  type InputCapabilities,
  type MaybePromise,
  type OpenContext,
  type OutputCapabilities,
  type Plugin,
  type PluginDefinition,
  type Publisher,
} from "@mqb/core/plugin";

/** One endpoint of a `fakePlugin`. An omitted side is unsupported. */
export interface FakeEndpoint {
  readonly consumer?: Consumer | ((config: unknown, context: OpenContext) => MaybePromise<Consumer>);
  readonly publisher?: Publisher | ((config: unknown, context: OpenContext) => MaybePromise<Publisher>);
  /** Overrides the default capabilities: acks, replies, stable IDs and unordered commits. */
  readonly input?: Partial<InputCapabilities>;
  /** Overrides the default capabilities: acks and replies. */
  readonly output?: Partial<OutputCapabilities>;
  readonly hints?: EndpointHints;
}

export const INPUT: InputCapabilities = {
  redelivery: "durable",
  orderedCommit: false,
  replies: true,
  stableIds: true,
  positions: "none",
  bounded: true,
  changes: false,
  listener: false,
  advances: true,
};
export const OUTPUT: OutputCapabilities = {
  confirms: true,
  replies: true,
  ordered: false,
  idempotent: false,
};
/** The capabilities of a sink that makes its route keep the order. */
export const REPLACES_BY_KEY: Partial<OutputCapabilities> = { idempotent: { key: ["payload"], values: ["payload"] } };

/**
 * Creates a plugin that makes a test's consumers and publishers available to a route. They accept any configuration.
 * @example fakePlugin({ source: { consumer }, sink: { publisher } });
 */
export function fakePlugin(
  endpoints: Readonly<Record<string, FakeEndpoint>>,
  extra: Partial<Omit<PluginDefinition, "endpoints">> = {},
): Plugin {
  const definitions = Object.entries(endpoints).map(([name, fake]) => [name, definition(fake)] as const);
  return definePlugin({
    name: "fake",
    apiVersion: API_VERSION,
    ...extra,
    endpoints: Object.fromEntries(definitions),
  });
}

/** A schema that accepts any configuration. */
export const ANY_CONFIG: ConfigSchema = {
  "~standard": { version: 1, vendor: "mqb-testkit", validate: (value) => ({ value }) },
};

function definition(fake: FakeEndpoint): EndpointDefinition {
  const { consumer, publisher } = fake;
  return defineEndpoint({
    description: "A fake endpoint for tests.",
    schema: ANY_CONFIG,
    ...(consumer && {
      input: {
        capabilities: () => ({ ...INPUT, ...fake.input }),
        hints: () => fake.hints ?? {},
        open: (config, context) => (typeof consumer === "function" ? consumer(config, context) : consumer),
      },
    }),
    ...(publisher && {
      output: {
        capabilities: () => ({ ...OUTPUT, ...fake.output }),
        readOnly: true,
        hints: () => fake.hints ?? {},
        open: (config, context) => (typeof publisher === "function" ? publisher(config, context) : publisher),
      },
    }),
  });
}
