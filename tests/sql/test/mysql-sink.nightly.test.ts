import { describe, expect, it } from "vitest";
import { createDatabase, openSink } from "./databases.ts";
import { testIncremental } from "./incremental-suite.ts";
import { testMysql } from "./mysql-suite.ts";
import { testOptionalFields } from "./optional-fields-suite.ts";
import { testOutbox } from "./outbox-suite.ts";
import { rejected } from "./sink-suite.ts";

describe.each(["mysql8", "mysql9"] as const)("%s", testMysql);
describe.each(["mysql8", "mysql9"] as const)("a cursor on %s", testIncremental);
describe.each(["mysql8", "mysql9"] as const)("an outbox on %s", testOutbox);
describe.each(["mysql8", "mysql9"] as const)("%s: rows with different fields", testOptionalFields);

it("writes arrays to a vector column and rejects only invalid rows", async () => {
  const db = await createDatabase("mysql9", "CREATE TABLE t (id int PRIMARY KEY, e vector(3))");
  const sink = await openSink(db);
  const values = ["[0.5,0.25,1]", '"[0.5,0.25,1]"', '"0000003f0000803e0000803f"', "[1,2,3,4]", '["a"]', '"text"', "5"];
  const results = await sink.send(...values.map((e, id) => `{"id":${id},"e":${e}}`));
  expect(results).toEqual(["ok", "ok", "ok", rejected(), rejected(), rejected(), rejected()]);
  expect(await db.query("SELECT DISTINCT vector_to_string(e) FROM t")).toEqual([
    "[5.00000e-01,2.50000e-01,1.00000e+00]",
  ]);
  for (const value of ["${payload:e}", "string_to_vector(${payload:e})"]) {
    const query = await openSink(db, { insert_query: `INSERT INTO t VALUES (9, ${value})` });
    expect(await query.send('{"e":"abc"}')).toEqual([rejected()]);
  }
});
