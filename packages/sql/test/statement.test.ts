import { describe, expect, it } from "vitest";
import { plainColumns, planInsert, tailOf } from "../src/statement/insert.ts";
import { parseStatement } from "../src/statement/parse.ts";

const parse = (sql: string) => parseStatement(sql, "insert_query");

function rejection(sql: string): string {
  try {
    parse(sql);
  } catch (error) {
    return (error as Error).message;
  }
  return "";
}

describe("tokens of a statement", () => {
  it("are values between pieces of text", () => {
    const { pieces, sources } = parse("INSERT INTO t (a, b) VALUES (${payload:a.b}::int, ${metadata:k})");
    expect(pieces).toEqual(["INSERT INTO t (a, b) VALUES (", 0, "::int, ", 1, ")"]);
    expect(sources).toEqual([
      { from: "payload", path: ["a", "b"] },
      { from: "metadata", key: "k" },
    ]);
  });

  it("are escaped by a doubled dollar sign", () => {
    expect(parse("SELECT '$${payload:a}' || ${payload:b}").pieces).toEqual(["SELECT '${payload:a}' || ", 0]);
  });

  it.each(["'${payload:a}'", '"${payload:a}"', "$$ ${payload:a} $$", "E'\\'${payload:a}'"])(
    "are rejected inside quotes: %s",
    (quoted) => {
      expect(rejection(`INSERT INTO t VALUES (${quoted}, \${payload:b})`)).toContain("inside quotes");
    },
  );

  it("are ignored in comments", () => {
    expect(parse("SELECT 1 -- ${payload:a}\n/* ${payload:b} */ + ${payload:c}").sources).toHaveLength(1);
  });

  it.each([
    ["${payload:id", "closing }"],
    ["${message:id}", "only payload: and metadata:"],
    ["${gen:uuid}", "only payload: and metadata:"],
    ["${payload:}", "names no field"],
    ["${payload:a | raw}", "filters are not supported"],
    ["${nothing:a}", "not a valid token"],
  ])("are named in the error if they are malformed: %s", (token, reason) => {
    const message = rejection(`INSERT INTO t VALUES (${token})`);
    expect(message).toContain(token);
    expect(message).toContain(reason);
  });
});

describe("an insert for many rows", () => {
  it("repeats the VALUES tuple and keeps the trailing clause", () => {
    const { repeated } = planInsert(
      parse("INSERT INTO t (a) VALUES (lower(${payload:a}), now()) ON CONFLICT (a) DO NOTHING"),
    );
    expect(repeated).toEqual({
      head: "INSERT INTO t (a) VALUES ",
      row: ["(lower(", 0, "), now())"],
      tail: " ON CONFLICT (a) DO NOTHING",
    });
  });

  it.each([
    ["a token after the tuple", "INSERT INTO t VALUES (${payload:a}) ON CONFLICT (a) DO UPDATE SET b = ${payload:b}"],
    ["several tuples", "INSERT INTO t VALUES (${payload:a}), (${payload:b})"],
    ["a select", "INSERT INTO t SELECT ${payload:a}"],
    ["an update", "UPDATE t SET a = ${payload:a}"],
  ])("is written row by row for %s", (_, sql) => {
    expect(planInsert(parse(sql)).repeated).toBeUndefined();
  });

  it("qualifies for COPY only with plain columns", () => {
    expect(plainColumns(parse("insert into s.t (A, b) values (${payload:a}, ${payload:b});"))).toEqual({
      table: "s.t",
      columns: ["a", "b"],
    });
    expect(plainColumns(parse("INSERT INTO t (a) VALUES (lower(${payload:a}))"))).toBeUndefined();
  });

  it("exposes the trailing clause with literals blanked", () => {
    expect(tailOf(parse("INSERT INTO t VALUES (${payload:a}, 'on conflict') RETURNING a"))).toBe(" RETURNING a");
  });
});
