/** Sources and targets that several scenarios share. */
import type { Installation } from "../installation.ts";
import type { Scenario } from "../scenario.ts";

type Sql = "postgres" | "target" | "mariadb";

export const RUN = "run -c mqb.yaml --no-metrics";
export const ORDERS = "${PG}?table=orders&cursor_column=id";

export function jsonLines(ids: readonly number[]): string {
  return ids.map((id) => `{"id":${id}}\n`).join("");
}

export function idsIn(text: string, field = "id"): number[] {
  return Array.from(text.matchAll(new RegExp(`"${field}" ?: ?"?(\\d+)`, "g")), ([, id]) => Number(id));
}

export function appendToInput({ files }: Installation, ids: readonly number[]): void {
  files.write("in.jsonl", jsonLines(ids), "a");
}

export function replaceInput({ files }: Installation, ids: readonly number[]): void {
  files.write("in.jsonl", jsonLines(ids));
}

export function outputIds({ files }: Installation): number[] {
  return idsIn(files.read("out.jsonl"));
}

/** By default the table has no key, with which a target would hide a repeated row. */
export function insertOrders(server: Sql, constraint = "NOT NULL"): Scenario["feed"] {
  return (installation, ids) =>
    installation
      .server(server)
      .query(
        `CREATE TABLE IF NOT EXISTS orders (id int ${constraint}); INSERT INTO orders VALUES (${ids.join("), (")})`,
      );
}

export function tableIds(server: Sql, table: string): Scenario["delivered"] {
  return async (installation) =>
    (await installation.server(server).query(`SELECT id FROM ${table} ORDER BY id`)).map(Number);
}

/** For a target that mqb reads more easily than the test. */
export function idsAt(uri: string): Scenario["delivered"] {
  return async (installation) => {
    const { stdout } = await installation.succeed(`copy "${uri}" - --drain`);
    return idsIn(stdout).sort((a, b) => a - b);
  };
}
