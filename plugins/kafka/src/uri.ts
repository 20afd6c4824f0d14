import { type EndpointUri, errors, percentDecode, type SchemeDefinition, type Side, tryParseJson } from "@mqb/sdk";
import { nearest } from "@mqb/sdk/unstable";
import { parseBrokers } from "./client/settings.ts";
import { CONNECTION_OPTIONS } from "./options/connection.ts";
import { FIELD_NAMES } from "./options/fields.ts";
import { IGNORABLE_OPTIONS } from "./options/ignored.ts";

/** `kafka://host:port,host:port/topic?group_id=…`. The topic can also be a parameter, or a list such as `a,b`. */
export const kafkaScheme: SchemeDefinition = {
  endpoint: "kafka",
  // A librdkafka option, such as `sasl.mechanism=SCRAM-SHA-512`, is added to the list of its side, or sets its field.
  rewrite(given, side) {
    const uri = { ...given, params: given.params.map(([name, value]) => [fieldOf(name, side), value] as const) };
    const list = side === "input" ? "consumer_options" : "producer_options";
    const options = uri.params.filter(([name]) => name !== "partitioner" && isOption(name));
    const written = tryParseJson(uri.params.find(([name]) => name === list)?.[1] ?? "[]");
    if (options.length === 0 || !Array.isArray(written)) return uri;
    const others = uri.params.filter((param) => param[0] !== list && !options.includes(param));
    return {
      ...uri,
      params: [...others, [list, JSON.stringify([...(written as unknown[]), ...options])]],
    };
  },
  config({ body, params }: EndpointUri) {
    const match = /^\/\/(?:([^@/]*)@)?([^/]*)(?:\/(.*))?$/s.exec(body);
    if (!match) throw invalidUri("it must start with kafka://");
    const [, login, brokers = "", path = ""] = match;
    const hasUrl = params.some(([name]) => name === "url" || name === "brokers");
    if (!hasUrl && parseBrokers(brokers) === undefined) throw invalidUri("list the brokers as host:port,host:port");
    const colon = login?.indexOf(":") ?? -1;
    const username = login === undefined ? undefined : percentDecode(colon < 0 ? login : login.slice(0, colon));
    const password = colon < 0 ? undefined : percentDecode(login!.slice(colon + 1));
    return {
      ...(hasUrl ? {} : { url: brokers }),
      ...(path === "" ? {} : { topic: topicsIn(percentDecode(path)) }),
      ...(username === undefined ? {} : { username }),
      ...(password === undefined ? {} : { password }),
    };
  },
};

function fieldOf(name: string, side: Side): string {
  return name === "group.id" && side === "input" ? "group_id" : (FIELD_NAMES.get(name) ?? name);
}

/** Includes misspelled options, so that the check of the list suggests the right name. */
function isOption(name: string): boolean {
  const known = [...Object.keys(CONNECTION_OPTIONS), ...IGNORABLE_OPTIONS];
  if (known.includes(name)) return true;
  return /^(?!(?:tls|oauth2|headers)\.).+\./.test(name) && nearest(name, known) !== undefined;
}

function topicsIn(path: string): string | string[] {
  return /^[\w.-]+(?:,[\w.-]+)+$/.test(path) ? path.split(",") : path;
}

function invalidUri(reason: string): Error {
  const hint = "kafka://host:9092?topic=orders, or kafka://host1:9092,host2:9092/orders";
  return errors.INVALID_URL({ target: "kafka", reason }, { hint });
}
