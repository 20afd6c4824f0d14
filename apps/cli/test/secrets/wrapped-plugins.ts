import {
  batchOf,
  type Consumer,
  definePlugin,
  endOfInput,
  type EndpointDefinition,
  type EndpointStatus,
  isMap,
  Message,
  type OpenContext,
  type Plugin,
  type Publisher,
  sessionKey,
} from "@mqb/core/plugin";

/** The CLI does not depend on these plugins, so they are loaded by path. */
async function endpointOf(name: string): Promise<EndpointDefinition> {
  const path = new URL(`../../../../plugins/${name}/src/index.ts`, import.meta.url).href;
  const plugin = (await import(path)) as { default: Plugin };
  return plugin.default.endpoints![name] as EndpointDefinition;
}

/** Where a wrapped endpoint fails. */
export const FAILURE_POINTS = ["open", "receive", "commit", "send", "flush", "status", "close", "probe"] as const;
export type FailurePoint = (typeof FAILURE_POINTS)[number];

const fails = (point: FailurePoint): boolean => process.env["WRAPPED_FAILS"] === point;

/** An error text that quotes the configuration in every way that a driver might. */
function failure(point: FailurePoint, config: unknown, { log }: Pick<OpenContext, "log">): Error {
  const all = stringsOf(config);
  const message = `a failing ${point} of ${JSON.stringify(config)} with ${all.join(", ")}`;
  for (const level of ["debug", "info", "warn", "error"] as const) {
    log[level](message, { config, all, error: new Error(message, { cause: config }) });
    log[level](`${all.map(encodeURIComponent).join("&")} ${all.map((text) => JSON.stringify(text)).join()}`);
  }
  const cause = Object.assign(new AggregateError([new Error(all.join("\n"))], message), { config, sasl: config });
  return Object.assign(new Error(message, { cause }), { code: "EFAILED", options: config });
}

const FAILED = sessionKey("failed");

/** Fails once, so that the retry succeeds and the run ends. `status` always fails. */
function throwIf(point: FailurePoint, config: unknown, context: Pick<OpenContext, "log" | "session">): void {
  if (!fails(point) || (point !== "status" && context.session.has(FAILED))) return;
  context.session.set(FAILED, true);
  throw failure(point, config, context);
}

function statusOf(config: unknown, context: OpenContext): EndpointStatus {
  throwIf("status", config, context);
  const quoted = stringsOf(config).join(" ");
  return { healthy: false, target: JSON.stringify(config), error: quoted, details: { config, quoted } };
}

function consumerOf(config: unknown, context: OpenContext): Consumer {
  throwIf("open", config, context);
  let deliveredCount = 0;
  return {
    async receive(_max, signal) {
      throwIf("receive", config, context);
      deliveredCount += 1;
      if (deliveredCount > 1 && context.drain) throw endOfInput();
      if (deliveredCount > 1)
        await new Promise<void>((resolve) => {
          if (signal.aborted) resolve();
          else signal.addEventListener("abort", () => resolve(), { once: true });
        });
      const batch = batchOf(deliveredCount === 1 ? [new Message("a")] : []);
      return { batch, commit: async () => throwIf("commit", config, context) };
    },
    close: async () => throwIf("close", config, context),
    status: () => statusOf(config, context),
  };
}

function publisherOf(config: unknown, context: OpenContext): Publisher {
  throwIf("open", config, context);
  return {
    async send() {
      throwIf("send", config, context);
      return undefined;
    },
    flush: async () => throwIf("flush", config, context),
    close: async () => throwIf("close", config, context),
    status: () => statusOf(config, context),
  };
}

/** The real endpoint's schema, aliases, checks and capabilities, with a failing consumer and publisher. */
function wrapped(real: EndpointDefinition): EndpointDefinition {
  const { input, output, ...rest } = real;
  return {
    ...rest,
    commands: {
      ...real.commands,
      async probe(config: unknown, context: Pick<OpenContext, "log">) {
        throw failure("probe", config, context);
      },
    },
    ...(input ? { input: { ...input, open: async (config, context) => consumerOf(config, context) } } : {}),
    ...(output ? { output: { ...output, open: async (config, context) => publisherOf(config, context) } } : {}),
  } as EndpointDefinition;
}

/** All strings in a value. */
function stringsOf(value: unknown): string[] {
  if (typeof value === "string") return [value];
  if (Array.isArray(value)) return value.flatMap(stringsOf);
  return isMap(value) ? Object.values(value).flatMap(stringsOf) : [];
}

const REAL: Readonly<Record<string, EndpointDefinition>> = {
  kafka: await endpointOf("kafka"),
  nats: await endpointOf("nats"),
  http: await endpointOf("http"),
};

export default definePlugin({
  name: "wrapped",
  apiVersion: 2,
  endpoints: Object.fromEntries(Object.entries(REAL).map(([name, real]) => [`wrapped_${name}`, wrapped(real)])),
});
