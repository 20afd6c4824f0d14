import { readFileSync, writeFileSync } from "node:fs";
import { Decimal128, type Document, Long, MongoClient, ObjectId } from "mongodb";
import { afterAll, expect, it, onTestFinished } from "vitest";
import {
  clickhouseDatabase,
  expectTail,
  fieldOf,
  postgresDatabase,
  SLOWLY,
  sqliteDatabase,
  uniqueName,
  whileWriting,
} from "./databases.ts";
import { createShell, recipe, serverUrl } from "./shell.ts";

const command = recipe("connectors/mongodb");
const [pg, clickhouse] = await Promise.all([postgresDatabase(), clickhouseDatabase()]);
const client = await MongoClient.connect(serverUrl("MONGODB"));
const [shop, archive] = [client.db(uniqueName()), client.db(uniqueName())];
const people = shop.collection<Document & { _id: ObjectId | number }>("people");
afterAll(async () => {
  await Promise.all([shop.dropDatabase(), archive.dropDatabase()]);
  await client.close();
});

const HEX = "65f100000000000000000001";
const ADA = { _id: new ObjectId(HEX), name: "Ada", born: 1815, seen: new Date("2024-01-02T03:04:05.678Z") };
const ADA_JSON = `{"_id":{"$oid":"${HEX}"},"name":"Ada","born":1815,"seen":{"$date":"2024-01-02T03:04:05.678Z"}}`;
const PEOPLE = '"$MONGO/shop?collection=people"';

async function setUp() {
  await people.deleteMany({});
  const shell = await createShell({ MONGO: serverUrl("MONGODB"), PG: pg.url, CH: clickhouse.url });
  const own = (text: string): string =>
    text.replaceAll("/shop?", `/${shop.databaseName}?`).replaceAll("/archive?", `/${archive.databaseName}?`);
  return {
    dir: shell.dir,
    start: (text: string) => shell.start(own(text)),
    run: (text: string) => shell.run(own(text)),
    succeed: (text: string) => shell.succeed(own(text)),
    write: (name: string, text: string) => writeFileSync(shell.dir.file(name), text),
    read: (name: string) => readFileSync(shell.dir.file(name), "utf8"),
  };
}

it("imports JSON as plain documents, and loses none to a duplicate _id", async () => {
  const { succeed, run, write } = await setUp();
  const plain = command(`mqb copy people.json ${PEOPLE}`);
  write("people.json", `[${ADA_JSON},\n{"name":"Grace","tags":["a",{"b":1.5}]}]`);
  await succeed(plain);
  const grace = { _id: expect.any(ObjectId), name: "Grace", tags: ["a", { b: 1.5 }] };
  expect(await people.find().sort("name").toArray()).toEqual([ADA, grace]);

  write("people.json", ADA_JSON);
  await succeed(plain);
  write("people.json", '{"_id":1,"v":"first"}\n{"_id":1,"v":"second"}\n{"_id":2}\n');
  const conflict = await run(plain);
  expect(conflict).toMatchObject({ code: 1, stderr: expect.stringMatching(/_id 1; set upsert=true/) });
  expect(await people.find({ _id: { $in: [1, 2] } }).toArray()).toEqual([{ _id: 1, v: "first" }, { _id: 2 }]);
  await succeed(command("upsert=true"));
  expect(await people.findOne({ _id: 1 })).toEqual({ _id: 1, v: "second" });
  write("people.json", '{"_id":3,"w":1}\n{"_id":1,"w":"$v"}\n{"_id":3,"x":2}\n');
  await succeed(command("merge=true"));
  expect(await people.find({ _id: { $in: [1, 3] } }).toArray()).toEqual([
    { _id: 1, v: "second", w: "$v" },
    { _id: 3, w: 1, x: 2 },
  ]);

  expect((await run('mqb copy people.json "$MONGO/shop?collection=people&mode=merge"')).stderr).toContain("merge=true");

  write("people.jsonl", "[1]\n");
  expect(await run(`mqb copy people.jsonl ${PEOPLE}`)).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("format=text"),
  });

  write("people.json", ADA_JSON);
  await succeed(command("--overwrite"));
  expect(await people.find().toArray()).toEqual([ADA]);
});

it("imports the numbers and booleans of a CSV file as such", async () => {
  const { succeed, write } = await setUp();
  write("products.csv", "sku,price,zip,sold,note\n1,9.5,12345,true,x\n2,,01234,false,\n");
  await succeed('mqb copy products.csv "$MONGO/shop?collection=products&key=sku"');
  expect(await shop.collection("products").find().toArray()).toEqual([
    { _id: 1, sku: 1, price: 9.5, zip: "12345", sold: true, note: "x" },
    { _id: 2, sku: 2, price: null, zip: "01234", sold: false, note: null },
  ]);
});

it("keeps the types of CSV columns after a late misfit, and every digit", async () => {
  const { succeed, write } = await setUp();
  const long = "1234567890".repeat(4).replace(/0$/, "1");
  const first = Array.from({ length: 10_000 }, (_, id) => `${id},5,2024-01-02,2024-01-02T04:04+01:00`);
  const late = ["-1,n/a,soon,2024-01-02", "-2,5,,", "-3,5.5,,2024-01-02T03:04:00.000001Z", `-4,${long},,`];
  write("people.csv", ["_id,qty,day,at", ...first, ...late].join("\n"));

  const { stderr } = await succeed(`mqb copy people.csv ${PEOPLE}`);
  expect(stderr).toMatch(/"qty" of record 10001.*csv\.text=qty/);
  expect(await people.countDocuments({ qty: 5 })).toBe(10_001);

  const at = new Date("2024-01-02T03:04:00Z");
  expect(await people.find({ _id: { $lte: 0 } }, { sort: { _id: -1 } }).toArray()).toEqual([
    { _id: 0, qty: 5, day: new Date("2024-01-02"), at },
    { _id: -1, qty: "n/a", day: "soon", at: "2024-01-02" },
    { _id: -2, qty: 5, day: null, at: null },
    { _id: -3, qty: 5.5, day: null, at, at__exact: "2024-01-02T03:04:00.000001Z" },
    { _id: -4, qty: expect.any(Decimal128), qty__exact: long, day: null, at: null },
  ]);
});

/** Copies each CSV text in a run of its own, and returns the log of the last one. */
async function copyEach(options: string, ...files: string[]): Promise<string> {
  const { succeed, write } = await setUp();
  let log = "";
  for (const text of files) {
    write("in.csv", text);
    log = (await succeed(`mqb copy in.csv "$MONGO/shop?"'${options}'`)).stderr;
  }
  return log;
}

it("gives CSV keys the type that each collection already has", async () => {
  const log = await copyEach(
    "collection=zips_${payload:as}&id_field=zip&upsert=true",
    "as,zip,v\ntext,01234,a\ntext,12345,b",
    "as,zip,v\ntext,12345,new\nnumber,12345,b",
    "as,zip,v\nnumber,01234,a\nnumber,12345,new",
  );
  expect(log).toMatch(/"zip" of record 1.*stored as text/);

  const stored = (name: string) => shop.collection(name).find().sort("v").project({ v: 1 }).toArray();
  expect(await stored("zips_text")).toEqual([
    { _id: "01234", v: "a" },
    { _id: "12345", v: "new" },
  ]);
  expect(await stored("zips_number")).toEqual([
    { _id: "01234", v: "a" },
    { _id: 12_345, v: "new" },
  ]);
});

it("stores equal CSV cells as equal values in every run, however many misfits there are", async () => {
  const header = "home.zip,qty,price,fee,ok,day";
  const row = "12345,5,9.1,0.1,true,2024-01-02";
  const misfits = "1,n/a,n/a,n/a,n/a,n/a\n".repeat(5);
  const first = `${header}\n01234,,,0.12345678901234567890,,\n${row}`;
  await copyEach("collection=people", first, `${header}\n${misfits}${row}`, `${header}\n${row}`);

  const fee = Decimal128.fromString("0.1");
  const values = { "home.zip": "12345", qty: 5, price: 9.1, fee, ok: true, day: new Date("2024-01-02") };
  expect(await people.countDocuments(values)).toBe(3);
});

it("keeps the types of a CSV file when its copy resumes", async () => {
  const { succeed, write } = await setUp();
  for (const text of ["zip\n01234\n", "zip\n01234\n12345\n"]) {
    write("in.csv", text);
    await succeed(`mqb copy "in.csv?mode=group_subscribe&group_id=g" ${PEOPLE} --drain`);
  }
  expect(await people.find().project({ _id: 0 }).toArray()).toEqual([{ zip: "01234" }, { zip: "12345" }]);
});

it.each([
  ["_id", ""],
  ["k", "&id_field=k"],
])("keeps the keys in %s distinct that are equal as numbers", async (key, option) => {
  const options = `collection=people&upsert=true${option}`;
  const fractions = `${key}\n1.1\n1.10\n2\n2.0`;
  await copyEach(options, fractions);
  expect(await people.distinct("_id")).toEqual(["1.1", "1.10", "2", "2.0"]);

  expect(await copyEach(options, `${key}\n2`, fractions)).toContain("stored as text");
  expect(await people.distinct("_id")).toEqual([2, "1.1", "1.10", "2.0"]);
});

it("imports CSV into a time series", async () => {
  const series = await shop.createCollection("series", { timeseries: { timeField: "at" } });
  await copyEach("collection=series", "at,zip\n2024-01-02,01234", "at,zip\n2024-01-03,12345");
  expect(await series.find().sort("at").toArray()).toMatchObject([{ zip: "01234" }, { zip: "12345" }]);
});

it("imports CSV as a user who may not read", async () => {
  const { succeed, write } = await setUp();
  const db = shop.databaseName;
  const privileges = [{ resource: { db, collection: "people" }, actions: ["insert"] }];
  await shop.command({ createRole: "inserts", privileges, roles: [] });
  await shop.command({ createUser: "writer", pwd: "s3cret-word", roles: ["inserts"] });
  onTestFinished(async () => {
    await shop.removeUser("writer");
    await shop.command({ dropRole: "inserts" });
  });

  write("in.csv", "_id,qty\n1,5");
  const { host } = new URL(serverUrl("MONGODB"));
  await succeed(`mqb copy in.csv "mongodb://writer:s3cret-word@${host}/shop?collection=people&authSource=${db}"`);
  expect(await people.find().toArray()).toEqual([{ _id: 1, qty: 5 }]);
});

it("nests dotted CSV headers, and merges them into stored subdocuments", async () => {
  const { succeed, write } = await setUp();
  write("people.csv", "_id,home.city,home.geo.lat,No. 1,a.b,a\n1,Rome,41.9,x,y,z\n");
  await succeed(`mqb copy people.csv ${PEOPLE}`);
  const others = { _id: 1, "No. 1": "x", "a.b": "y", a: "z" };
  expect(await people.find().toArray()).toEqual([{ ...others, home: { city: "Rome", geo: { lat: 41.9 } } }]);
  write("people.csv", "_id,home.geo.lon,work.city\n1,12.5,$a\n");
  await succeed('mqb copy people.csv "$MONGO/shop?collection=people&merge=true"');
  expect(await people.find().toArray()).toEqual([
    { ...others, home: { city: "Rome", geo: { lat: 41.9, lon: 12.5 } }, work: { city: "$a" } },
  ]);
});

it("exports a collection in the form that each target needs", async () => {
  const { succeed, read } = await setUp();
  const alan = { _id: new ObjectId(), name: "Alan", born: Long.fromInt(1912), seen: ADA.seen };
  const grace = { ...alan, _id: new ObjectId(), name: "Grace", born: 1906, fee: Decimal128.fromString("1.50") };
  await people.insertMany([ADA, alan, grace]);
  const before = await people.find({}, { promoteValues: false }).toArray();
  await succeed(command("people.jsonl"));
  expect(read("people.jsonl").split("\n")[0]).toBe(ADA_JSON);
  expect(fieldOf((await succeed(`mqb copy ${PEOPLE} - --last 2`)).lines, "name")).toEqual(["Alan", "Grace"]);
  await succeed(command("people.csv"));
  expect(read("people.csv")).toMatch(
    new RegExp(`^_id,name,born,seen.*\n${alan._id},Alan,1912,2024-01-02T03:04:05.678Z`),
  );
  await succeed(command("$PG?table=people"));
  expect(await pg.run("SELECT _id, pg_typeof(seen)::text FROM people WHERE born = 1815")).toEqual([
    `${HEX},timestamp with time zone`,
  ]);
  await succeed(`mqb copy ${PEOPLE} "$CH?table=people"`);
  expect(await clickhouse.run("SELECT _id, toYear(seen) FROM people WHERE born = 1815")).toEqual([`${HEX},2024`]);
  await succeed(`mqb copy ${PEOPLE} "$MONGO/archive?collection=people"`);
  for (const db of [archive, shop])
    expect(await db.collection("people").find({}, { promoteValues: false }).toArray()).toEqual(before);
  expect(await people.indexes()).toHaveLength(1);
});

it("selects, sorts and aggregates", async () => {
  const { succeed, run } = await setUp();
  await shop.collection("orders").insertMany([
    { total: 1, at: new Date("2025-01-30"), customer: { name: "Ada" }, items: [{ sku: "a" }, { sku: "b" }] },
    { total: 2, at: new Date("2025-01-31"), items: [{ sku: "c" }] },
  ]);
  const aggregate = (pipeline: string, target: string) =>
    succeed(`mqb copy "$MONGO/shop?collection=orders&"'pipeline=${pipeline}' ${target}`);
  const sorted = await aggregate(
    '[{"$sort":{"total":-1}},{"$project":{"_id":0,"total":1,"name":"$customer.name"}}]',
    "-",
  );
  expect(sorted.lines).toEqual(['{"total":2}', '{"total":1,"name":"Ada"}']);
  await aggregate('[{"$unwind":"$items"},{"$project":{"sku":"$items.sku"}}]', '"$PG?table=items"');
  expect(await pg.run("SELECT sku FROM items ORDER BY sku")).toEqual(["a", "b", "c"]);
  const from = (params: string) => `mqb copy "$MONGO/${shop.databaseName}.orders?"'${params}' -`;
  const selected = await succeed(
    from('receive_query={at:{$gte:ISODate("2025-01-31")}}&pipeline=[{$project:{total:1,_id:0}}]'),
  );
  expect(selected.lines).toEqual(['{"total":2}']);
  expect(await run(from('pipeline=[{"$out":"orders2"}]'))).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("cannot use $out"),
  });
});

it("applies the changes since the last run, and stores its position in the target", async () => {
  const { succeed, dir } = await setUp();
  await people.insertMany([1, 2].map((n) => ({ _id: n, n })));
  const toSqlite = `mqb copy ${PEOPLE} "sqlite://replica.db?table=people" --resume`;
  const toArchive = `mqb copy ${PEOPLE} "$MONGO/archive?collection=replica" --resume`;
  for (const resumed of [toSqlite, toArchive]) await succeed(resumed);
  await people.deleteOne({ _id: 1 });
  await people.updateOne({ _id: 2 }, { $set: { n: 5 } });
  for (const resumed of [toSqlite, toArchive]) expect((await succeed(resumed)).stdout).toContain("copied 2 rows");
  expect(await sqliteDatabase(dir.file("replica.db")).run("SELECT _id, n FROM people")).toEqual(["2,5"]);
  expect(await archive.collection("replica").find().toArray()).toEqual([{ _id: 2, n: 5 }]);
  await archive.collection("replica").drop();
  await succeed(toArchive);
  expect(await archive.collection("replica").find().toArray()).toEqual([{ _id: 2, n: 5 }]);
  expect(await shop.listCollections({ name: /^mqb/ }).toArray()).toEqual([]);
});

it.for(["snapshot", "capture_all", "delete"])("ends at the backlog with consume=%s", async (mode) => {
  const { succeed } = await setUp();
  const busy = shop.collection<{ _id: number }>(mode);
  let written = 0;
  const insert = () => busy.insertMany(Array.from({ length: 10 }, () => ({ _id: ++written })));
  await insert();
  const copy = `mqb copy "$MONGO/shop?collection=${mode}&consume=${mode}" ${SLOWLY} --drain --consume`;
  const { lines } = await whileWriting(insert, () => succeed(copy));
  expect(fieldOf(lines, "_id").slice(0, 10)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  expect(await busy.countDocuments()).toBe(mode === "delete" ? written - lines.length : written);
});

it("peeks at a work queue, and follows the last documents", async () => {
  const shell = await setUp();
  await people.insertMany([1, 2, 3].map((_id) => ({ _id })));
  const { lines } = await shell.succeed('mqb copy "$MONGO/shop?collection=people&consume=delete" - --peek');
  expect(lines).toEqual(['{"_id":1}', '{"_id":2}', '{"_id":3}']);
  const write = () => people.insertOne({ _id: 4 });
  await expectTail(shell, `mqb copy ${PEOPLE} - --last 2 --follow`, "_id", { before: [2, 3], write, added: [4] });
});

it("names a collection after its file or table, and otherwise requires one", async () => {
  const { run, succeed, write, dir } = await setUp();
  write("people.json", '{"_id":1}');
  await succeed('mqb copy people.json "$MONGO/shop?"');
  await sqliteDatabase(dir.file("app.db")).run(
    "CREATE TABLE people (id int PRIMARY KEY); INSERT INTO people VALUES (2)",
  );
  await succeed('mqb copy "app.db?tables=*" "$MONGO/shop?"');
  expect(await people.distinct("_id")).toEqual([1, 2]);
  const { code, stderr } = await run('mqb copy - "$MONGO/shop?" < people.json');
  expect(stderr).toContain("?collection=NAME");
  expect(code).not.toBe(0);
});
