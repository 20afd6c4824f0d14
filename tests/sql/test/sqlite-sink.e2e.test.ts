import { expect, it } from "vitest";
import { testCursor } from "./cursor-suite.ts";
import { createDatabase, openSink } from "./databases.ts";
import { change, TABLE, testSink } from "./sink-suite.ts";

testSink("sqlite");
testCursor("sqlite");

it("prunes the journal of applied changes", async () => {
  const db = await createDatabase("sqlite", TABLE);
  await (await openSink(db)).send(change("insert", { id: 1 }));
  await db.query(
    "INSERT INTO mqb_applied_changes SELECT sink, 200000, writer, last_change, digests FROM mqb_applied_changes",
  );
  await (await openSink(db)).send(change("insert", { id: 2 }));
  expect(await db.query("SELECT seq FROM mqb_applied_changes ORDER BY seq")).toEqual(["200000", "200001"]);
});
