import { expect, it } from "vitest";
import { meilisearch, meilisearchCall } from "./engines.ts";
import { setUp, testEngine } from "./suite.ts";

testEngine(meilisearch, { hasIdField: true });

it("checks the primary key of an existing index, and keeps the digits of a long decimal", async () => {
  const { name, copy, scan, documents } = await setUp(
    meilisearch,
    `CREATE TABLE @ (tenant text, id int, n numeric, PRIMARY KEY (tenant, id));
     INSERT INTO @ VALUES ('eu', 1, 1.00000000000000000001), ('us', 1, 0.1)`,
    ["@", "@-uid"],
  );
  await meilisearchCall("POST", "/indexes", { uid: name, primaryKey: "id" });
  expect(await copy(scan)).toMatch(/primary key omits tenant of the source's key \(id, tenant\)/);
  expect(await documents()).toEqual({});
  expect(await copy(scan, { primary_key: "uid" }, "@-uid")).toBeUndefined();
  expect(await documents("@-uid")).toEqual({
    "1_eu": { tenant: "eu", id: 1, n: "1.00000000000000000001", uid: "1_eu" },
    "1_us": { tenant: "us", id: 1, n: 0.1, uid: "1_us" },
  });
});
