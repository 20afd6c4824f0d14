import type { EndpointDefinition } from "../contract/definition.ts";
import { displayUrl } from "../contract/secrets.ts";
import type { Registered, Registry } from "../plugin/registry.ts";
import { isMap } from "./value-type.ts";

/** How logs, errors and `mqb explain` name an endpoint. Metric labels and configuration keys use its type instead. */
export interface EndpointNames {
  /** The URI scheme, such as `postgres` for the type `sqlx`. An endpoint without a URI form has its type here. */
  readonly scheme: string;
  /** The address without credentials, such as `kafka://broker/orders`, `postgres://db/shop orders` or `orders.csv`. */
  readonly label: string;
}

/** The scheme, host and path of a URL. `URL` cannot parse lists of hosts, or addresses without a scheme. */
const URL_PARTS = /^(?:([a-z][\w+.-]*):\/\/)?(?:.*@)?([^/?#]*)([^?#]*)/is;

/** Returns the names of an endpoint with a validated configuration. */
export function namesOf(
  { name: type, definition }: Registered<EndpointDefinition>,
  config: unknown,
  registry: Registry,
): EndpointNames {
  const options = isMap(config) ? config : {};
  const schemes = schemesOf(type, registry);
  const ownLabel = definition.label?.(config);

  const written = /^[\w+.-]+(?=:)/.exec(ownLabel ?? String(options["url"]))?.[0] ?? "";
  const scheme = schemes.includes(written) ? written : (schemes[0] ?? type);
  return { scheme, label: ownLabel ?? defaultLabel(scheme, options, definition.nameField) };
}

/** The schemes of an endpoint type, in the order in which its plugins declare them. */
function schemesOf(type: string, { plugins }: Registry): string[] {
  const all = plugins.flatMap(({ schemes = {} }) => Object.entries(schemes));
  return all.filter(([, { endpoint }]) => endpoint === type).map(([scheme]) => scheme);
}

function defaultLabel(scheme: string, options: Readonly<Record<string, unknown>>, nameField = ""): string {
  const { url, path, table, [nameField]: name } = options;
  if (typeof url !== "string") return typeof path === "string" ? `${scheme}:${path}` : scheme;

  const [, , host = "", pathname = ""] = URL_PARTS.exec(url) ?? [];
  const address = displayUrl({ protocol: `${scheme}:`, host, pathname }).replace(/\/$/, "");
  if (typeof table === "string") return `${address} ${table}`;
  return typeof name === "string" ? `${address}/${name}` : address;
}
