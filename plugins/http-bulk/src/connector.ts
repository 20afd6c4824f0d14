import { HttpClient } from "@mqb/net/http-client";
import {
  type ConnectContext,
  type Connector,
  type ConnectorOptions,
  defineConnector,
  displayUrl,
  errors,
  hasTokens,
} from "@mqb/sdk";
import { type EndpointCommands, probeClient, type ProbeResult } from "@mqb/sdk/commands";
import type { Role } from "@mqb/sdk/unstable";
import type { Api } from "./api.ts";
import { REQUEST_TIMEOUT_MS } from "./config.ts";
import { check, toDiagnostics } from "./check.ts";
import { query } from "./query.ts";
import { sink } from "./sink.ts";
import { isReadOnly, source } from "./source.ts";

interface Options<Config>
  extends Pick<
    ConnectorOptions<Config, HttpClient>,
    "name" | "description" | "schema" | "aliases" | "nameField" | "uri" | "commands"
  > {
  /** The preset has no `read` request, so the endpoint has no source. */
  readonly isTargetOnly?: boolean;
  /** Converts the endpoint's configuration to that of `http_bulk`. */
  expand(config: Config, route: string): Api;
}

/** Defines `http_bulk` or one of its presets. */
export function bulkConnector<Config>({ expand, isTargetOnly, ...options }: Options<Config>): Connector {
  const adapt = <Capabilities, End>(
    select: (api: Api) => Role<Api, HttpClient, Capabilities, End>,
  ): Role<Config, HttpClient, Capabilities, End> => ({
    capabilities(config, context) {
      const api = expand(config, context.route);
      return select(api).capabilities(api, context);
    },
    hints(config, context) {
      const api = expand(config, context.route);
      return select(api).hints?.(api, context) ?? {};
    },
    open(config, context, connect) {
      const api = expand(config, context.route);
      return select(api).open(api, context, async () => ({ ...(await connect()), config: api }));
    },
  });
  const { endpoints, schemes } = defineConnector<Config, HttpClient>({
    ...options,
    target: (config, { route }) => targetOf(expand(config, route)),
    client: {
      connect: (config, context) => openClient(expand(config, context.route), context),
      close: (client) => client.close(),
    },
    check(config, { route, side }) {
      const api = expand(config, route);
      const isTemplate = side === "input" && hasTokens(api.product?.probePath ?? "");
      return [...check(api, side), ...toDiagnostics(["", isTemplate && "a source cannot read from a template"])];
    },
    sink: adapt((api) => (api.query ? query : sink)),
    ...(!isTargetOnly && {
      source: {
        ...adapt(() => source),
        readOnly: (config) => isReadOnly(expand(config, "index")),
        checkpoint: (config, context, connect) => source.checkpoint!(expand(config, context.route), context, connect),
      },
    }),
  });
  const endpoint = endpoints[options.name]!;
  const commands: EndpointCommands = {
    ...endpoint.commands,
    replayEffect(config) {
      // The name of the route is only the default index.
      const { query, product } = expand(config as Config, "index");
      if (query) return undefined;
      return product?.documentPath ? "inserts" : "overwrites";
    },
    probe: (config, context) => probeClient(PROBE, expand(config as Config, context.route), context),
  };
  return { endpoints: { [options.name]: { ...endpoint, commands } }, schemes };
}

function targetOf({ url, product }: Api): string {
  const parsed = URL.parse(url);
  if (product) return `${product.target} at ${parsed?.host ?? ""}`;
  return parsed ? displayUrl(parsed).replace(/\/$/, "") : "";
}

function openClient(api: Api, context: ConnectContext): Promise<HttpClient> {
  const { url, headers, auth, tls, proxy, connect_timeout_ms: connectTimeoutMs } = api;
  const timeoutMs = api.request_timeout_ms ?? REQUEST_TIMEOUT_MS;
  const { path, target } = context;
  return HttpClient.open({ url, headers, auth, tls, proxy, connectTimeoutMs, timeoutMs, path, target }, context);
}

/** An HTTP client connects lazily, so the probe's `connect` sends a request that changes nothing. */
const PROBE: Parameters<typeof probeClient<Api, ProbeResult[]>>[0] = {
  name: "http_bulk",
  target: targetOf,
  client: {
    async connect(api, context) {
      const { side, signal, target } = context;
      const path = hasTokens(api.product?.probePath ?? "") ? undefined : api.product?.probePath;
      const client = await openClient(api, context);
      try {
        const response = await client.request(path ? { path: encodeURI(path), signal } : { method: "OPTIONS", signal });
        const { status } = response;
        if (path && status === 404 && side === "output" && api.product?.createsIndex)
          return [{ check: "exists", ok: true, detail: `the first write creates ${target}` }];
        if (path ? status >= 300 : status === 401 || status === 407) throw client.errorFor(response);
        return path ? [{ check: "exists", ok: true, detail: `${target} exists` }] : [];
      } finally {
        await client.close();
      }
    },
    close() {},
  },
  commands: { probe: async ({ client: results }) => results },
};

type Written = Readonly<Record<string, unknown>>;

/** Implements `--resume` for a block with `cursor_id` and `checkpoint_store`. */
export function resumeCursor(written: Written, id: string | undefined, defaultStore?: string): Written {
  const { cursor_id: _id, checkpoint_store: store = defaultStore, ...rest } = written;
  if (id === undefined) return rest;
  if (store != null) return { cursor_id: id, checkpoint_store: store, ...written };
  const hint = "add checkpoint_store=file:///path/to/cursors.json to the source";
  throw errors.INVALID_CONFIG({ target: "the HTTP source", reason: "--resume needs a checkpoint_store" }, { hint });
}
