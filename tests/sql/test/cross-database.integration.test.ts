import { TempDir } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { cdcInput, createDatabase, drain } from "./databases.ts";

const TYPES = {
  postgres: { time: "timestamptz", bytes: "bytea", json: "jsonb", literal: "'\\x00ff'", field: "j->>'a'" },
  mariadb: { time: "datetime(3)", bytes: "blob", json: "json", literal: "x'00ff'", field: "json_value(j, '$.a')" },
  sqlite: { time: "datetime", bytes: "blob", json: "json", literal: "x'00ff'", field: "j->>'a'" },
};

function table(server: keyof typeof TYPES): string {
  const { time, bytes, json } = TYPES[server];
  return `CREATE TABLE t (id bigint PRIMARY KEY, b boolean, n decimal(10,2), f double precision, s text, d date, tod time, ts ${time}, y ${bytes}, j ${json}, js ${json})`;
}

describe.each([
  ["postgres", "cursor"],
  ["postgres", "cdc"],
  ["mariadb", "cursor"],
  ["mariadb", "cdc"],
  ["sqlite", "cursor"],
] as const)("from %s by %s", (from, mode) => {
  it.each((["postgres", "mariadb", "sqlite"] as const).filter((to) => to !== from))(
    "common types keep their values in %s",
    async (to) => {
      await using dir = await TempDir.create();
      const source = await createDatabase(from, table(from));
      const target = await createDatabase(to, table(to));
      if (from === "postgres") await source.query("CREATE PUBLICATION p FOR TABLE t");
      await source.query(
        `INSERT INTO t VALUES (9007199254740993, true, 1.25, 0.1, 'é🚀', '2031-04-05', '06:07:08', '2031-04-05 06:07:08.123', ${TYPES[from].literal}, '{"a":"x"}', '"text"')`,
      );
      await drain({
        input: mode === "cdc" ? cdcInput(source, dir) : { sqlx: { url: source.url, table: "t", cursor_column: "id" } },
        output: {
          sqlx: {
            url: target.url,
            table: "t",
            columns: "auto",
            key: "id",
            ...(mode === "cursor" && { json_strings: from === "postgres" ? "keep" : "parse" }),
          },
        },
      });
      const { literal, field } = TYPES[to];
      const rows = await target.query(
        `SELECT n, f, s, d, tod, ${field}, js, ts FROM t WHERE id = 9007199254740993 AND b AND y = ${literal}`,
      );
      const zone = { postgres: "+00", mariadb: "", sqlite: from === "postgres" ? "+00:00" : "" }[to];
      expect(rows).toEqual([`1.25|0.1|é🚀|2031-04-05|06:07:08|x|"text"|2031-04-05 06:07:08.123${zone}`]);
    },
  );
});
