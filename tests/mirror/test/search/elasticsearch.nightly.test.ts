import { expect, it } from "vitest";
import { testBulkEngine } from "./bulk-suite.ts";
import { bulkEngine } from "./engines.ts";
import { setUp, testEngine } from "./suite.ts";

const elasticsearch = bulkEngine("elasticsearch");

testEngine(elasticsearch, { hasIdField: false });
testBulkEngine(elasticsearch);

it.each([
  ["index", "stored"],
  ["update", "stored"],
  ["index", "synthetic"],
])("keeps an embedding that updates omit, with mode %s and a %s _source", async (mode, source) => {
  const { name, run, copy, changes } = await setUp(
    elasticsearch,
    `CREATE TABLE @ (id int PRIMARY KEY, title text, v real[]); ALTER TABLE @ ALTER v SET STORAGE EXTERNAL;
     INSERT INTO @ SELECT id, 'old', ARRAY(SELECT generate_series(id, id + 1535)) FROM generate_series(1, 2) id;
     CREATE PUBLICATION @ FOR TABLE @`,
  );
  await elasticsearch.call("PUT", `/${name}`, {
    settings: { "index.mapping.source.mode": source },
    mappings: { properties: { v: { type: "dense_vector", dims: 1536, similarity: "l2_norm" } } },
  });
  expect(await copy(changes(), { mode })).toBeUndefined();
  await run("UPDATE @ SET title = 'new'; UPDATE @ SET id = 3 WHERE id = 2");
  expect(await copy(changes({ consume: "capture_new" }), { mode })).toBeUndefined();

  const { rows } = await run("SELECT * FROM @ ORDER BY id");
  const stored = await elasticsearch.call("POST", `/${name}/_mget?_source_exclude_vectors=false`, { ids: [1, 2, 3] });
  expect(stored).toMatchObject({ docs: [{ _source: rows[0] }, { found: false }, { _source: rows[1] }] });
});
