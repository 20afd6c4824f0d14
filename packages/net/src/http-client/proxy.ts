import { BlockList, isIP } from "node:net";
import { unescape as percentDecode } from "node:querystring";
import { errors } from "@mqb/sdk";
import type { buildConnector, Dispatcher } from "undici";

type Env = Readonly<Record<string, string | undefined>>;

/**
 * Returns the proxy for requests to `origin`, or `undefined` for a direct connection.
 * @param configured The `proxy` option: a URL or `none`. It takes precedence over the environment.
 * @throws A `config` error if the proxy URL is invalid.
 */
export function resolveProxy(origin: URL, configured: string | null | undefined, env: Env): URL | undefined {
  const variable = (name: string) => env[name] || env[name.toUpperCase()];
  const isExempt = (variable("no_proxy") ?? "").split(/[\s,]+/).some((entry) => matches(entry, origin));
  const inherited = isExempt ? undefined : variable(`${origin.protocol.slice(0, -1)}_proxy`) || variable("all_proxy");
  const text = configured ?? inherited;
  if (!text || text === "none") return undefined;
  const proxy = URL.parse(text.includes("://") ? text : `http://${text}`);
  if (proxy?.protocol === "http:" || proxy?.protocol === "https:") return proxy;
  throw errors.INVALID_URL(
    { target: `the proxy of ${origin.host}`, reason: "expected http://host:port or https://host:port" },
    { hint: 'check the proxy option and HTTP_PROXY, HTTPS_PROXY and ALL_PROXY; "proxy: none" connects directly' },
  );
}

/** Matches a `NO_PROXY` entry: `*`, a CIDR range, or a host and its subdomains with an optional port. */
function matches(entry: string, origin: URL): boolean {
  const host = origin.hostname.replace(/^\[|\]$/g, "");
  if (entry === "*" || entry === host) return true;
  const [, network = "", bits] = /^(.+)\/(\d+)$/.exec(entry) ?? [];
  const version = isIP(network);
  if (version) {
    if (isIP(host) !== version || Number(bits) > (version === 4 ? 32 : 128)) return false;
    const family = version === 4 ? "ipv4" : "ipv6";
    const range = new BlockList();
    range.addSubnet(network, Number(bits), family);
    return range.check(host, family);
  }
  const [, name, port] = /^\*?\.?(.*?)(?::(\d+))?$/.exec(entry.toLowerCase())!;
  return name !== "" && (port ?? portOf(origin)) === portOf(origin) && `.${origin.hostname}`.endsWith(`.${name}`);
}

function portOf({ port, protocol }: URL): string {
  return port || (protocol === "https:" ? "443" : "80");
}

/** The `Authorization` header for `[user, password]`. */
export function basicAuthorization(credentials: readonly string[]): string {
  return `Basic ${Buffer.from(credentials.join(":")).toString("base64")}`;
}

/** The `Authorization` header for the credentials of a URL, if it has any. */
export function urlAuthorization({ username, password }: URL): string | undefined {
  if (username === "" && password === "") return undefined;
  return basicAuthorization([percentDecode(username), percentDecode(password)]);
}

/** Rewrites plain HTTP requests for a pool that connects to the proxy. Many proxies deny CONNECT to port 80. */
export function forwardThrough(proxy: URL, origin: URL): Dispatcher.DispatcherComposeInterceptor {
  const authorization = urlAuthorization(proxy);
  return (dispatch) => (request, handler) => {
    const original = request.headers ?? {};
    const flat = (Array.isArray(original) ? original : Object.entries(original).flat()) as string[];
    const headers = flat.filter((_, i) => !/^(?:host|proxy-authorization)$/i.test(flat[i - (i % 2)]!));
    headers.push("host", origin.host, ...(authorization ? ["proxy-authorization", authorization] : []));
    return dispatch({ ...request, path: origin.origin + request.path, headers }, handler);
  };
}

/**
 * Returns a connector that opens a CONNECT tunnel and then runs `secure` over it. undici's `ProxyAgent` is not used
 * because it reconnects without delay or limit if the proxy closes the connection.
 */
export function tunnelThrough(
  proxy: { readonly url: URL; readonly pool: Dispatcher; readonly timeoutMs: number },
  origin: URL,
  secure: buildConnector.connector,
): buildConnector.connector {
  const target = `the proxy ${proxy.url.host}`;
  const path = `${origin.hostname}:${portOf(origin)}`;
  const authorization = urlAuthorization(proxy.url);
  const headers = { host: path, ...(authorization && { "proxy-authorization": authorization }) };
  return (options, callback) => {
    const request = { origin: proxy.url.origin, path, headers, signal: AbortSignal.timeout(proxy.timeoutMs) };
    proxy.pool.connect(request).then(
      ({ statusCode, socket }) => {
        if (statusCode === 200) return secure({ ...options, httpSocket: socket as never }, callback);
        socket.on("error", () => {}).destroy();
        const error = statusCode === 407 ? errors.AUTH_FAILED : errors.CONNECT_FAILED;
        callback(error({ target, reason: `CONNECT ${path} returned HTTP ${statusCode}` }), null);
      },
      (cause: unknown) => callback(errors.CONNECT_FAILED({ target }, { cause }), null),
    );
  };
}
