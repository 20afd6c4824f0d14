import { type EndpointUri, errors, percentDecode, type SchemeDefinition } from "@mqb/sdk";
import { parseBrokers } from "./client/settings.ts";

/** `kafka://host:port,host:port/topic?group_id=…`. The topic can also be a parameter. */
export const kafkaScheme: SchemeDefinition = {
  endpoint: "kafka",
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
      ...(path === "" ? {} : { topic: percentDecode(path) }),
      ...(username === undefined ? {} : { username }),
      ...(password === undefined ? {} : { password }),
    };
  },
  uri(config) {
    const { url, topic } = config as { readonly url?: unknown; readonly topic?: unknown };
    if (typeof url !== "string" || parseBrokers(url) === undefined) return undefined;
    const path = typeof topic === "string" ? `/${encodeURIComponent(topic)}` : "";
    return { scheme: "kafka", body: `//${url}${path}`, params: [] };
  },
};

function invalidUri(reason: string): Error {
  const hint = "kafka://host:9092?topic=orders, or kafka://host1:9092,host2:9092/orders";
  return errors.INVALID_URL({ target: "kafka", reason }, { hint });
}
