/** A replayed dead letter is stored with the same types as the messages that the route has delivered itself. */
import { MongoClient } from "mongodb";
import { afterAll, expect, it } from "vitest";
import { postgresDatabase, uniqueName } from "./databases.ts";
import { createShell, serverUrl } from "./shell.ts";

const postgres = await postgresDatabase();
const client = await MongoClient.connect(serverUrl("MONGODB"));
const db = client.db(uniqueName());
afterAll(async () => {
  await db.dropDatabase();
  await client.close();
});

await postgres.run("CREATE TABLE orders (id int, total numeric(8,2), paid timestamptz, note text)");
await postgres.run("INSERT INTO orders VALUES (1, 5.50, '2024-01-02T03:04:05Z', 'x'), (2, 6.50, now(), NULL)");

const CSV = "id,total,paid,note\n1,5.50,2024-01-02T03:04:05Z,x\n2,6.50,2024-01-03T03:04:05Z,\n";
const REMOVE_NOTE = { edit: { remove: "note" } };

/** Runs a route in which the second order fails in a step, corrects that step and replays the order. */
async function runAndReplay(from: string, to: string, beforeReplay = "true"): Promise<void> {
  const { dir, succeed } = await createShell();
  const configure = (steps: object[]) =>
    dir.write("mqb.yaml", JSON.stringify({ routes: { r: { from, steps, to, dead_letter: "dead.jsonl" } } }));
  await dir.write("orders.csv", CSV);

  await configure([{ edit: { compute: { note: "upper(note)" } } }, REMOVE_NOTE]);
  await succeed("mqb run --drain");
  await configure([REMOVE_NOTE]);
  await succeed(beforeReplay);
  await succeed("mqb dlq replay r --all");
}

it.each([
  ["a CSV file", "orders.csv", undefined],
  ["a CSV file that has been deleted", "orders.csv", "rm orders.csv"],
  ["a table", `${postgres.url}?table=orders`, undefined],
])("from %s into MongoDB", async (_, from, beforeReplay) => {
  const collection = db.collection(uniqueName());
  const to = `${serverUrl("MONGODB")}/${db.databaseName}?collection=${collection.collectionName}`;

  await runAndReplay(from, to, beforeReplay);

  const types = { id: { $type: "$id" }, total: { $type: "$total" }, paid: { $type: "$paid" } };
  const [delivered, ...replayed] = await collection.aggregate([{ $project: { _id: 0, ...types } }]).toArray();
  expect(delivered).toMatchObject({ id: expect.stringMatching(/int|long/), paid: "date" });
  expect(replayed).toEqual([delivered]);
});

it("from a CSV file into a table that mqb has created", async () => {
  await runAndReplay("orders.csv", `${postgres.url}?table=copied`);

  expect(await postgres.run("SELECT id, pg_typeof(id)::text ~ 'int' FROM copied WHERE id = 2")).toEqual(["2,true"]);
});
