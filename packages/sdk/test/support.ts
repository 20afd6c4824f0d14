import { type FakeContext, fakeContext, type FakeContextOverrides } from "@mqb/testkit";
import * as z from "zod";
import { type ConnectContext, type ConnectorOptions, defineConnector } from "../src/index.ts";

export const never = new AbortController().signal;

const schema = z.object({ url: z.string(), queue: z.string().optional() });
export type Config = z.output<typeof schema>;
export const CONFIG: Config = { url: "fake://host" };

export interface FakeClient {
  readonly fail: ConnectContext["fail"];
  closed: boolean;
}

/** Defines a connector with a fake client, and records every client that it connects. */
export function fakeConnector(
  options: Partial<ConnectorOptions<Config, FakeClient>>,
  overrides: FakeContextOverrides = {},
) {
  const clients: FakeClient[] = [];
  const connector = defineConnector<Config, FakeClient>({
    name: "fake",
    description: "A fake",
    schema,
    target: ({ url }) => url,
    ...options,
    client: {
      async connect(_, { fail }) {
        clients.push({ fail, closed: false });
        return clients.at(-1)!;
      },
      close: (client) => (client.closed = true),
      ...options.client,
    },
  });
  const { clock: _clock, log: _log, ...rest } = overrides;
  const context: FakeContext = fakeContext(rest);
  const endpoint = connector.endpoints["fake"]!;
  return {
    connector,
    endpoint,
    clients,
    context,
    clock: context.clock,
    openSource: async (config = CONFIG) => await endpoint.input!.open(config, context),
    openSink: async (config = CONFIG) => await endpoint.output!.open(config, context),
  };
}
