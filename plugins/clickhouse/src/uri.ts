import type { UriOptions } from "@mqb/sdk";

/** Parameters that select how an output writes, which turns off the default of a URI. */
const EXPLICIT = ["columns", "lookup_query", "auto_create_table"];

/** Maps `clickhouse://host:8123/database?table=orders` to the endpoint. An output creates its table by default. */
export const uri: UriOptions = {
  schemes: ["clickhouse", "clickhouses"],
  driverParams: "url",
  config({ scheme, body, params }, side) {
    const [, authority, database] = /^(?:\/\/)?([^/]*)\/?(.*)$/s.exec(body)!;
    const url = `${scheme === "clickhouses" ? "https" : "http"}://${authority}`;
    const creates = side === "output" && !params.some(([name]) => EXPLICIT.includes(name));
    return { ...(authority && { url }), ...(database && { database }), ...(creates && { auto_create_table: true }) };
  },
  uri(config, side) {
    const fields = config as Readonly<Record<string, unknown>>;
    if (typeof fields["url"] !== "string") return undefined;
    const params: [string, string][] = [["url", fields["url"]]];
    if (side === "output" && EXPLICIT.every((name) => fields[name] == null))
      params.push(["auto_create_table", "false"]);
    return { scheme: "clickhouse", body: "//", params };
  },
};
