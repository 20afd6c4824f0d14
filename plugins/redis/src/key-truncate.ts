import { ACCEPTED, type ConnectorContext, errors, failed, type Outcome } from "@mqb/sdk";
import { CHANGE_METADATA } from "@mqb/sdk/tables";
import type { Config } from "./config.ts";
import { type Client, isCluster } from "./connection.ts";

const TOKEN = /(\$\{[^}]*\})/;
const TABLE_TOKEN = `\${metadata:${CHANGE_METADATA.table}}`;
const KEYS_PER_SCAN = 10_000;

/**
 * Accepts a truncate only if no key matches the template. Such keys may also belong to another application, so the operator
 * decides which to delete.
 */
export async function checkTruncate(
  { client, config, target }: ConnectorContext<Config, Client>,
  table: string | undefined,
): Promise<Outcome> {
  const pattern = patternOf(config.key ?? config.hash!, table);
  if (!(await hasKeys(client, pattern))) return ACCEPTED;

  const reason = `it truncates ${table ?? "a table"}, and mqb cannot tell which of the keys ${pattern} are its rows`;
  const hint = `list them with redis-cli --scan --pattern '${pattern}', delete them with UNLINK, and start again; a source that copies its tables at each start also needs checkpoint_store`;
  return failed(errors.REJECTED({ target, reason }, { hint }));
}

function patternOf(template: string, table: string | undefined): string {
  const literal = (text: string): string => text.replace(/[\\*?[\]]/g, "\\$&");
  const parts = template.split(TOKEN).map((part) => {
    if (part === TABLE_TOKEN && table !== undefined) return literal(table);
    return TOKEN.test(part) ? "*" : literal(part);
  });
  return parts.join("");
}

async function hasKeys(client: Client, pattern: string): Promise<boolean> {
  for (const node of isCluster(client) ? client.nodes("master") : [client]) {
    let cursor = "0";
    do {
      const [next, keys] = await node.scan(cursor, "MATCH", pattern, "COUNT", KEYS_PER_SCAN);
      if (keys.length > 0) return true;
      cursor = next;
    } while (cursor !== "0");
  }
  return false;
}
