import { isDeepStrictEqual } from "node:util";

/** The librdkafka options whose value belongs in a field of the endpoint. A URI accepts both names. */
export const FIELD_NAMES: ReadonlyMap<string, string> = new Map([
  ["metadata.broker.list", "url"],
  ["bootstrap.servers", "url"],
  ["sasl.username", "username"],
  ["sasl.password", "password"],
  ["sasl.oauthbearer.token.endpoint.url", "oauth2.token_url"],
  ["sasl.oauthbearer.client.id", "oauth2.client_id"],
  ["sasl.oauthbearer.client.credentials.client.id", "oauth2.client_id"],
  ["sasl.oauthbearer.client.secret", "oauth2.client_secret"],
  ["sasl.oauthbearer.client.credentials.client.secret", "oauth2.client_secret"],
  ["sasl.oauthbearer.scope", "oauth2.scope"],
  ["ssl.ca.location", "tls.ca_file"],
  ["ssl.certificate.location", "tls.cert_file"],
  ["ssl.key.location", "tls.key_file"],
  ["ssl.key.password", "tls.cert_password"],
]);

const JAAS = "sasl.jaas.config";
const EXTENSIONS = "sasl.oauthbearer.extensions";
/** The options that set fields on both sides. */
export const FIELD_OPTIONS: readonly string[] = [...FIELD_NAMES.keys(), JAAS, EXTENSIONS];

const LISTS = ["consumer_options", "producer_options"] as const;
type ListName = (typeof LISTS)[number];

export interface FieldProblem {
  readonly path: [list: ListName, index: number];
  /** Contains no value, which may be a secret. */
  readonly message: string;
}

type Fields = Record<string, unknown>;

/**
 * Copies the librdkafka options that have a field into that field. As in librdkafka, a later option replaces an earlier one.
 * The configuration need not be valid, and the result is not validated.
 */
export function withOptionFields<T extends Readonly<Fields>>(
  config: T,
): { readonly config: T; readonly problems: readonly FieldProblem[] } {
  const result: Fields = { ...config };
  const problems: FieldProblem[] = [];

  for (const list of LISTS) {
    const values = new Map<string, { readonly index: number; readonly name: string; readonly value: unknown }>();
    const pairs: unknown[] = Array.isArray(config[list]) ? config[list] : [];
    for (const [index, pair] of pairs.entries()) {
      if (!Array.isArray(pair)) continue;
      const name = `${pair[0]}`;
      const fields = fieldsOf(list, name, `${pair[1]}`);
      if (typeof fields === "string") problems.push({ path: [list, index], message: `"${name}" ${fields}` });
      else for (const [field, value] of Object.entries(fields)) values.set(field, { index, name, value });
    }

    for (const [field, { index, name, value }] of values) {
      const target = field === "url" && config["brokers"] != null ? "brokers" : field;
      if (setField(result, target, value)) continue;
      const message = `"${name}" sets \`${target}\`, which already has another value: remove one of them`;
      problems.push({ path: [list, index], message });
    }
  }
  return { config: result as T, problems };
}

/** Returns the fields that an option sets, or the reason why its value is invalid. */
function fieldsOf(list: ListName, name: string, value: string): Fields | string {
  if (value === "") return {};
  if (name === "group.id") return list === "consumer_options" ? { group_id: value } : {};
  if (name === "transactional.id") return list === "producer_options" ? { transactional_id: value } : {};
  // librdkafka's word for the system's authorities, which are the default.
  if (name === "ssl.ca.location" && value === "probe") return {};
  if (name === JAAS) return parseJaasLogin(value);
  if (name === EXTENSIONS) return parseExtensions(value);

  const field = FIELD_NAMES.get(name);
  return field === undefined ? {} : { [field]: value };
}

/** Parses the login of a Java client: `….PlainLoginModule required username="u" password="p";`. */
function parseJaasLogin(text: string): Fields | string {
  const settings = new Map<string, string>();
  for (const [, name = "", value = ""] of text.matchAll(/(\w+)\s*=\s*("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|[^\s;"']+)/g))
    settings.set(name, /^["']/.test(value) ? value.slice(1, -1).replace(/\\(.)/g, "$1") : value);

  const [username, password] = [settings.get("username"), settings.get("password")];
  const isPasswordLogin = /^\s*[\w.]*(?:Plain|Scram)LoginModule\s/.test(text) && settings.size === 2;
  if (isPasswordLogin && username !== undefined && password !== undefined) return { username, password };
  return "must be a PlainLoginModule or a ScramLoginModule with only a username and a password; for OAuth, set `oauth2`";
}

function parseExtensions(text: string): Fields | string {
  const pairs = text.split(",").map((pair) => pair.trim().split(/=(.*)/s, 2));
  if (pairs.some((pair) => pair.length < 2)) return "must be a list such as logicalCluster=a,identityPoolId=b";
  return { "oauth2.extensions": Object.fromEntries(pairs) };
}

/** Sets `name` or `block.name`. Returns false if it has another value. */
function setField(config: Fields, path: string, value: unknown): boolean {
  const [name = "", nested] = path.split(".");
  if (nested === undefined) return isDeepStrictEqual((config[name] ??= value), value);

  const block = { ...(config[name] as Fields | undefined) };
  config[name] = block;
  return setField(block, nested, value);
}
