import type { Side } from "../contract/context.ts";
import type { EndpointDefinition } from "../contract/definition.ts";
import { displayUrl, maskTokens } from "../util/secrets.ts";
import type { Registered, Registry } from "../plugin/registry.ts";
import { isMap } from "../util/value-type.ts";

/** How logs, errors and `mqb explain` name an endpoint. Metric labels and configuration keys use its type instead. */
export interface EndpointNames {
  /** The URI scheme, such as `postgres` for the type `sqlx`. An endpoint without a URI form has its type here. */
  readonly scheme: string;
  /** The address without credentials, such as `kafka://broker/orders`, `postgres://db/shop orders` or `orders.csv`. */
  readonly label: string;
}

const WEB_SCHEMES = /^(?:http|ws)/;

interface ValidEndpoint {
  readonly config: unknown;
  readonly side: Side;
  readonly children: readonly EndpointNames[];
}

/** Returns the names of an endpoint. A structural one is labeled by its nested endpoints: `fanout(a.csv, b.csv)`. */
export function namesOf(
  { name: type, definition }: Registered<EndpointDefinition>,
  { config, side, children }: ValidEndpoint,
  registry: Registry,
): EndpointNames {
  const options = isMap(config) ? config : {};
  const ownLabel = definition.label?.(config, side);

  // Of an endpoint's schemes, prefer the one that its address has: `sqlx` has both `postgres` and `sqlite`.
  const schemes = schemesOf(type, registry);
  const written = /^[\w+.-]+(?=:\/\/)/.exec(ownLabel ?? String(options["url"]))?.[0];
  const scheme = schemes.find((name) => name === written) ?? schemes[0] ?? type;

  if (ownLabel !== undefined) return { scheme, label: ownLabel };
  if (children.length > 0) return { scheme, label: `${scheme}(${children.map(({ label }) => label).join(", ")})` };

  const protocol = schemes.length > 0 ? scheme : (written ?? type);
  return { scheme, label: defaultLabel(protocol, options, definition.nameField) };
}

/** Names an endpoint within a sentence, such as `the postgres target`. */
export function mention({ scheme, side }: { readonly scheme: string; readonly side: Side }): string {
  return `the ${scheme} ${side === "input" ? "source" : "target"}`;
}

/** The schemes of an endpoint type, in the order in which its plugins declare them. */
function schemesOf(type: string, { plugins }: Registry): string[] {
  const all = plugins.flatMap(({ schemes = {} }) => Object.entries(schemes));
  return all.filter(([, { endpoint }]) => endpoint === type).map(([scheme]) => scheme);
}

/** Builds a label from the conventional options. See `EndpointDefinition.label`. */
function defaultLabel(scheme: string, options: Readonly<Record<string, unknown>>, nameField = ""): string {
  const text = (name: string) => (typeof options[name] === "string" ? options[name] : undefined);
  const url = text("url");
  const path = text("path") ?? text("database");
  const table = text("table");
  const name = table ?? text(nameField) ?? text("index") ?? text("collection");
  if (url === undefined) return path === undefined ? scheme : `${scheme}:${path}`;

  const { host, pathname } = splitUrl(url);
  const location = pathname === "" && path !== undefined ? path.replace(/^\/?/, "/") : pathname;
  // The path of a webhook can be its secret. That of a database is only a name.
  const address = WEB_SCHEMES.test(scheme)
    ? displayUrl({ protocol: `${scheme}:`, host, pathname: location })
    : maskTokens(`${scheme}://${host}${location}`);
  if (name === undefined) return address;

  // A topic or an index is the path of its URI. A table is an option, so it stands apart.
  return location === "" && table === undefined ? `${address}/${name}` : `${address} ${name}`;
}

/** Drops the scheme, credentials and query. `URL` cannot parse lists of servers, or an address without a scheme. */
function splitUrl(url: string): { readonly host: string; readonly pathname: string } {
  const bare = url.replace(/[?#].*/s, "").replace(/(?<=^|,)(?:[\w+.-]+:\/\/)?(?:[^/]*@)?/g, "");
  const [host = "", ...segments] = bare.replace(/\/$/, "").split("/");
  return { host, pathname: segments.map((segment) => `/${segment}`).join("") };
}
