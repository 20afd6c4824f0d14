import { type Database, newDatabaseName, type Value } from "../databases/database.ts";
import { typeOf } from "../workload/column-types.ts";
import { request, serviceUrl } from "./http.ts";

const BOOKKEEPING = ["_version", "_deleted"];

export async function createClickHouse(): Promise<Database> {
  const [base, name] = [serviceUrl("clickhouse"), newDatabaseName()];
  const run = (body: string) => request(base, "/", { method: "POST", body });
  const select = async <T>(sql: string): Promise<T[][]> =>
    (JSON.parse((await run(`${sql} FORMAT JSONCompact`))!) as { data: T[][] }).data;
  await run(`CREATE DATABASE ${name}`);
  return {
    server: "clickhouse",
    name,
    url: `clickhouse://${base.username}:${base.password}@${base.host}/${name}?table=t`,
    // The range of Date32 and DateTime64.
    canStore: ({ kind }, text) => (kind !== "date" && kind !== "time") || !/^(?:1000|9999)-/.test(text),
    async read(_schema, _table, expected) {
      const catalog = `SELECT name, type FROM system.columns WHERE database = '${name}' AND table = 't' ORDER BY position`;
      const columns = (await select<string>(catalog)).filter(([column]) => !BOOKKEEPING.includes(column!));
      if (columns.length === 0) return undefined;
      const list = columns.map(([column, type]) => {
        const quoted = `\`${column!.replace(/[`\\]/g, "\\$&")}\``;
        if (type!.startsWith("Array")) return `hex(toJSONString(${quoted}))`;
        return `hex(toString(${type!.includes("Bool") ? `toUInt8(${quoted})` : quoted}))`;
      });
      const isBytes = columns.map(([column]) =>
        expected.some((one) => one.name === column && typeOf(one).kind === "bytes"),
      );
      const decode = (hex: string | null, i: number): Value => {
        const bytes = hex === null ? null : Buffer.from(hex, "hex");
        return bytes === null || isBytes[i] ? bytes : bytes.toString();
      };
      const rows = await select<string | null>(
        `SELECT ${list.map((sql, i) => `${sql} AS c${i}`).join()} FROM ${name}.t FINAL`,
      );
      return { columns: columns.map(([column]) => column!), rows: rows.map((row) => row.map(decode)) };
    },
    drop: async () => void (await run(`DROP TABLE IF EXISTS ${name}.t`)),
    [Symbol.asyncDispose]: async () => void (await run(`DROP DATABASE ${name}`)),
  };
}
