/** The `key` and `hash` targets of Redis apply the events of a change stream. */
import { eventually } from "@mqb/testkit";
import { Redis } from "ioredis";
import { MongoClient } from "mongodb";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { postgresDatabase, uniqueName } from "./databases.ts";
import { createShell, serverUrl } from "./shell.ts";

const postgres = await postgresDatabase();
const redis = new Redis(serverUrl("REDIS"));
afterAll(async () => void (await redis.quit()));

const CDC = postgres.url.replace(":", "-cdc:");
const BIO = "b".repeat(4000);

function cache(option: string) {
  const prefix = uniqueName();
  const keys = async () => (await redis.keys(`${prefix}:*`)).sort();
  onTestFinished(async () => {
    for (const key of await keys()) await redis.del(key);
  });
  const read = async (key: string) => (option === "hash" ? redis.hgetall(key) : JSON.parse((await redis.get(key))!));
  const rows = async () =>
    Object.fromEntries(
      await Promise.all((await keys()).map(async (key) => [key.slice(prefix.length + 1), await read(key)])),
    );
  return { prefix, rows, uri: (template: string) => `${serverUrl("REDIS")}?${option}=${prefix}:${template}` };
}

/** An update omits `bio` unless it changes it, because the value is stored out of line. */
async function users(): Promise<string> {
  const table = uniqueName();
  await postgres.run(`CREATE TABLE ${table} (id text PRIMARY KEY, email text UNIQUE, bio text);
    ALTER TABLE ${table} ALTER bio SET STORAGE EXTERNAL;
    INSERT INTO ${table} VALUES ('1', 'a', '${BIO}'), ('2', 'b', '${BIO}'), ('3', 'c', '${BIO}')`);
  return table;
}

describe.each(["key", "hash"])("%s", (option) => {
  it.each(["copy", "short form", "long form"])("follows a table until it is truncated, in a %s", async (form) => {
    const table = await users();
    const { prefix, rows, uri } = cache(option);
    const { dir, run, succeed } = await createShell();
    const [from, to] = [`${CDC}?checkpoint_store=position.json&tables=${table}`, uri("${payload:id}")];
    const position = { slot_name: table, checkpoint_store: "position.json" };
    const input = { postgres_cdc: { url: postgres.url, publication: table, consume: "capture_all", ...position } };
    const output = { redis_streams: { url: serverUrl("REDIS"), [option]: `${prefix}:\${payload:id}` } };
    if (form === "long form") await postgres.run(`CREATE PUBLICATION ${table} FOR TABLE ${table}`);
    await dir.write(
      "mqb.yaml",
      JSON.stringify({ routes: { [table]: form === "long form" ? { input, output } : { from, to } } }),
    );
    const command = form === "copy" ? `mqb copy '${from}' '${to}' --drain --resume` : "mqb run --drain";
    expect(await run(command)).toMatchObject({ code: 0, stderr: expect.not.stringContaining("omitting metadata") });
    expect(Object.keys(await rows())).toEqual(["1", "2", "3"]);

    await postgres.run(`UPDATE ${table} SET email = 'x' WHERE id = '1'; UPDATE ${table} SET id = '9' WHERE id = '2';
      DELETE FROM ${table} WHERE id = '3'`);
    await succeed(command);
    const expected = { 1: { id: "1", email: "x", bio: BIO }, 9: { id: "9", email: "b", bio: BIO } };
    expect(await rows()).toEqual(expected);

    await postgres.run(`TRUNCATE ${table}`);
    expect(await run(command)).toMatchObject({ code: 1, stderr: expect.stringMatching(/it truncates.*UNLINK/s) });
    expect(await rows()).toEqual(expected);

    await redis.unlink(`${prefix}:1`, `${prefix}:9`);
    await postgres.run(`INSERT INTO ${table} VALUES ('4', 'd', '')`);
    await succeed(command);
    expect(Object.keys(await rows())).toEqual(["4"]);
  });

  it("follows another unique column only with the old values", async () => {
    const table = await users();
    const { rows, uri } = cache(option);
    const { run, succeed } = await createShell();
    const copy = (more: string) =>
      `mqb copy '${CDC}?checkpoint_store=position.json&tables=${table}${more}' '${uri("${payload:email}")}' --drain --resume`;
    expect(await run(copy(""))).toMatchObject({ code: 1, stderr: expect.stringContaining("old_values: true") });

    await postgres.run(`ALTER TABLE ${table} REPLICA IDENTITY FULL`);
    await succeed(copy("&old_values=true"));
    await postgres.run(`UPDATE ${table} SET email = 'x' WHERE id = '1'; DELETE FROM ${table} WHERE id = '3'`);
    await succeed(copy("&old_values=true"));
    expect(await rows()).toMatchObject({ b: { id: "2" }, x: { id: "1", bio: BIO } });
    expect(Object.keys(await rows())).toEqual(["b", "x"]);
  });
});

it("keeps the rows of two tables apart", async () => {
  const [a, b] = [await users(), await users()];
  const { rows, uri } = cache("hash");
  const { run, succeed } = await createShell();
  const copy = (template: string) =>
    `mqb copy '${CDC}?checkpoint_store=position.json&tables=${a},${b}' '${uri(template)}' --drain --resume`;

  await succeed(copy("${metadata:mqb.change.table}:${payload:id}"));
  expect(Object.keys(await rows())).toHaveLength(6);
  expect(await run(copy("${payload:id}"))).toMatchObject({ code: 1, stderr: expect.stringContaining("equal keys") });
});

it("restores a row that was deleted after its update had failed only with --force", async () => {
  const table = await users();
  const { prefix, rows, uri } = cache("hash");
  const { dir, run, succeed } = await createShell();
  await postgres.run(`CREATE PUBLICATION ${table} FOR TABLE ${table}`);
  const from = `${CDC}?publication=${table}&slot_name=${table}&consume=capture_all`;
  const route = { from, to: uri("${payload:id}"), dead_letter: "dead.jsonl" };
  await dir.write("mqb.yaml", JSON.stringify({ routes: { [table]: route } }));
  await succeed("mqb run --drain");
  await redis.set(`${prefix}:3`, "not a hash");
  await postgres.run(`UPDATE ${table} SET bio = 'short' WHERE id = '3'; DELETE FROM ${table} WHERE id = '3'`);
  await succeed("mqb run --drain");

  const replay = `mqb dlq replay ${table} --all`;
  expect(await run(replay)).toMatchObject({ code: 1, stdout: expect.stringContaining("later changes") });
  expect(Object.keys(await rows())).toEqual(["1", "2"]);

  await succeed(`${replay} --force`);
  expect(Object.keys(await rows())).toEqual(["1", "2", "3"]);
});

it("removes the field that a MongoDB update has unset", async () => {
  const client = await MongoClient.connect(serverUrl("MONGODB"));
  const db = client.db(uniqueName());
  onTestFinished(async () => {
    await db.dropDatabase();
    await client.close();
  });
  const people = db.collection<{ _id: string; name: string; note?: string }>("people");
  await people.insertMany([
    { _id: "1", name: "a", note: "n" },
    { _id: "2", name: "b" },
  ]);
  const { rows, uri } = cache("hash");
  const { start } = await createShell();
  const copy = start(
    `mqb copy '${serverUrl("MONGODB")}/${db.databaseName}?collection=people' '${uri("${payload:_id}")}' --follow`,
  );
  await eventually(async () => Object.keys(await rows()).length === 2 || undefined, "the documents");

  await people.updateOne({ _id: "1" }, { $unset: { note: true } });
  await people.deleteOne({ _id: "2" });
  await expect
    .poll(async () => ({ rows: await rows(), log: copy.stderr }))
    .toEqual({ rows: { 1: { _id: "1", name: "a" } }, log: expect.not.stringContaining("error") });
});
