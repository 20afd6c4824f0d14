import { existsSync, readdirSync, statSync } from "node:fs";
import { gzipSync } from "node:zlib";
import { claim, csv, type Lab, OUT, raw, same, through } from "../lab.ts";
import { EIGHT_ROWS, handover } from "../long-form/files.ts";

export const key = (byte: number): string => Buffer.alloc(32, byte).toString("base64");
const store = (lab: Lab, options: object = {}) => ({
  object_store: { url: `file://${lab.dir.file("store")}`, format: "raw", ...options },
});
const objects = (lab: Lab): string[] =>
  readdirSync(lab.dir.file("store"), { recursive: true, encoding: "utf8" }).filter(
    (name) => !name.startsWith("_") && statSync(lab.dir.file("store", name)).isFile(),
  );

/** Appends to one file twice, with different options. */
const appendTwice = (first: object, second: object) => async (lab: Lab) => [
  await lab.drain(lab.payloads("a"), raw("out", first)),
  await lab.drain(lab.payloads("b"), raw("out", second)),
];

export const files = [
  claim(
    "csv.columns that differ from the file's header",
    { mqBridge: ["ends", "a,b", "1"], mqb: ["fails", "a,b"], log: "already has the columns" },
    async (lab) => {
      lab.write("out", "a,b\n");
      return [await lab.drain(lab.payloads('{"c":1}'), csv("out", { csv: { columns: ["c"] } })), ...lab.output()];
    },
  ),
  claim(
    "appending with another codec",
    { mqBridge: ["ends", "ends"], mqb: ["ends", "fails"], log: "holds gzip data" },
    appendTwice({ compression: "gzip" }, { compression: "zstd" }),
  ),
  claim(
    "appending with encryption to a plain file",
    { mqBridge: ["ends", "ends"], mqb: ["ends", "fails"], log: "not encrypted" },
    appendTwice({}, { encryption: { key: key(1) } }),
  ),
  claim(
    "appending with another key",
    { mqBridge: ["ends", "ends"], mqb: ["ends", "fails"], log: "different key" },
    appendTwice({ encryption: { key: key(1) } }, { encryption: { key: key(2) } }),
  ),
  claim("two formats in one file", { mqBridge: "ends", mqb: "fails", log: "already used by another output" }, (lab) => {
    const route = { input: lab.payloads('{"a":1}'), exit_on_empty: true };
    return lab.result(lab.start({ ...route, output: OUT }, { ...route, output: csv("out") }));
  }),
  claim("two readers of a file in one group", { mqBridge: "ends", mqb: "fails", log: "one group_id" }, (lab) => {
    const input = raw(lab.write("in", "a\n"), { mode: "group_subscribe", group_id: "g" });
    const route = { input, exit_on_empty: true };
    return lab.result(lab.start({ ...route, output: OUT }, { ...route, output: raw("other") }));
  }),
  claim("an output named .env", { mqBridge: "ends", mqb: "fails", log: "must not be written" }, (lab) =>
    lab.drain(lab.payloads("a"), raw(".env")),
  ),
  claim("a spool with the extension tmp", { mqBridge: "ends", mqb: "fails", log: "is reserved" }, (lab) =>
    lab.drain(lab.payloads("a"), { dir_spool: { path: "spool", payload_extension: "tmp" } }),
  ),
  claim("a drain of a missing spool", { mqBridge: "ends", mqb: "fails", log: "does not create" }, (lab) =>
    lab.drain({ dir_spool: { path: "spool" } }),
  ),
  claim("a drain of a missing sled database", { mqBridge: "ends", mqb: "fails", log: "does not create" }, (lab) =>
    lab.drain({ sled: { path: "db" } }),
  ),
  claim(
    "a sled database of mq-bridge",
    { mqBridge: ["ends", "a"], mqb: ["fails"], log: "sled database" },
    async (lab) => {
      await lab.prepare(lab.payloads("a"), { sled: { path: "db" } });
      return lab.read({ sled: { path: "db", read_from_start: true } });
    },
  ),
  claim(
    "deduplication keys of mq-bridge in sled",
    { mqBridge: ["ends"], mqb: ["fails"], log: "holds something else" },
    async (lab) => {
      const input = through(lab.payloads('{"id":1}'), {
        deduplication: { sled_path: "db", ttl_seconds: 600, key: "${payload:id}" },
      });
      await lab.prepare(input, raw("first"));
      return lab.read(input);
    },
  ),
  claim(
    "a later field without a CSV column",
    { mqBridge: ["ends", "a", "1", "2"], mqb: ["fails", "a", "1"], log: "has no column" },
    async (lab) => [
      await lab.drain(lab.payloads('{"a":1}', '{"a":2,"b":3}'), csv("out"), { batch_size: 1 }),
      ...lab.output(),
    ],
  ),
  claim(
    "a record with none of the CSV columns",
    { mqBridge: ["ends", "a,b", ",", "1,2"], mqb: ["fails", "a,b", "1,2"], log: "would be empty" },
    async (lab) => {
      const output = csv("out", { csv: { columns: ["a", "b"], on_mismatch: "warn" } });
      return [await lab.drain(lab.payloads('{"c":1}', '{"a":1,"b":2}'), output), ...lab.output()];
    },
  ),
  claim("CSV with bare CR line endings", { mqBridge: ["ends"], mqb: ["fails"], log: "carriage return" }, (lab) =>
    lab.read(csv(lab.write("in", "a,b\r1,2\r3,4\r"))),
  ),
  claim(
    "CSV with a title",
    { mqBridge: ["ends", '{"T":"a","":"b"}', '{"T":"1","":"2"}'], mqb: ["fails"], log: "title" },
    (lab) => lab.read(csv(lab.write("in", "T,\na,b\n1,2\n"))),
  ),
  claim("CSV with semicolons", { mqBridge: ["ends", '{"a;b":"1;2"}'], mqb: ["fails"], log: "one column" }, (lab) =>
    lab.read(csv(lab.write("in", "a;b\n1;2\n"))),
  ),
  claim(
    "CSV with backslash escapes",
    { mqBridge: ["ends", '{"a":"x\\\\y\\""}'], mqb: ["fails"], log: "backslash" },
    (lab) => lab.read(csv(lab.write("in", 'a\n"x\\"y"\n'))),
  ),
  claim(
    "a payload that contains a long delimiter",
    { mqBridge: "ends", mqb: "fails", log: "split at the delimiter" },
    (lab) => lab.drain(lab.payloads("a##b"), raw("out", { delimiter: "##" })),
  ),
  claim(
    "an object that cannot be decoded",
    { mqBridge: ["ends", "a", "c"], mqb: ["fails", "a"], log: "is not gzip data" },
    (lab) => {
      lab.write("store/a.jsonl.gz", gzipSync("a\n"));
      lab.write("store/b.jsonl.gz", "not gzip");
      lab.write("store/c.jsonl.gz", gzipSync("c\n"));
      return lab.read(store(lab, { compression: "gzip", polling_interval_ms: 20 }));
    },
  ),
  claim("a compressed object without compression", { mqBridge: ["ends", false], mqb: ["ends", true] }, async (lab) => {
    lab.write("store/a.jsonl.gz", gzipSync("a\n"));
    return [await lab.drain(store(lab)), lab.output()[0] === "a"];
  }),
  claim("a Parquet column that changes its type", { mqBridge: "ends", mqb: "ends", log: "_mqb_rescued" }, (lab) => {
    // The filter keeps the output from reading ahead.
    const output = through(store(lab, { format: "parquet", name_by: "write_time" }), { filter: "id > 0" });
    return lab.drain(lab.payloads('{"id":1,"a":1}', '{"id":2,"a":"x"}'), output, { batch_size: 1 });
  }),
  same("mq-bridge reads an archive that it began and mqb continued", EIGHT_ROWS, async (lab) => {
    const { table, reader, addSecondHalf } = await handover(lab);
    const archive = store(lab, { format: "normal" });
    await lab.prepare(table, archive);
    await lab.prepare(reader, OUT);
    await addSecondHalf();

    await lab.drain(table, archive);
    await lab.prepare(reader, OUT);
    return lab.output();
  }),
  claim(
    "an envelope with further fields",
    {
      mqBridge: ["ends", "a"],
      mqb: ["ends", '{"message_id":"0198b1de-0000-7000-8000-000000000001","payload":"a","b":1}'],
    },
    (lab) => {
      const envelope = '{"message_id":"0198b1de-0000-7000-8000-000000000001","payload":"a","b":1}\n';
      return lab.read({ file: { path: lab.write("in", envelope) } });
    },
  ),
  claim("a template in a path", { mqBridge: false, mqb: true }, async (lab) => {
    await lab.drain(lab.payloads('{"a":"x"}'), raw("out-${payload:a}"));
    return existsSync(lab.dir.file("out-x"));
  }),
  claim("hidden objects", { mqBridge: ["ends", '{"a":0}', '{"a":1}'], mqb: ["ends", '{"a":1}'] }, (lab) => {
    lab.write("store/_hidden.jsonl", '{"a":0}\n');
    lab.write("store/a.jsonl", '{"a":1}\n');
    return lab.read(store(lab));
  }),
  claim("a new object before the checkpoint", { mqBridge: ["ends", "b"], mqb: ["ends", "b", "a"] }, async (lab) => {
    const input = store(lab, { cursor_id: "c", checkpoint_store: `file://${lab.dir.file("position.json")}` });
    lab.write("store/b.jsonl", "b\n");
    await lab.drain(input);
    lab.write("store/a.jsonl", "a\n");
    return lab.read(input);
  }),
  claim(
    "objects for three batches of a file, after one run and two",
    { mqBridge: [3, 3], mqb: [1, 2] },
    async (lab) => {
      const count = async () => {
        await lab.drain(lab.payloads("a", "b", "c"), store(lab), { batch_size: 1 });
        return objects(lab).length;
      };
      return [await count(), await count()];
    },
  ),
  claim(
    "dead letters: credentials and file mode",
    { mqBridge: { authorization: "secret", ownerOnly: false }, mqb: { authorization: null, ownerOnly: true } },
    async (lab) => {
      const output = through(csv("out"), { dlq: { endpoint: { file: { path: "dead" } } } });
      await lab.drain(lab.message("not JSON", { authorization: "secret" }), output);
      const ownerOnly = statSync(lab.dir.file("dead")).mode % 0o100 === 0;
      return { authorization: lab.envelopes("dead")[0]?.metadata?.["authorization"] ?? null, ownerOnly };
    },
  ),
  claim(
    "a spool with an unreadable sidecar",
    { mqBridge: ["ends"], mqb: ["fails"], log: "is unreadable" },
    async (lab) => {
      await lab.prepare(lab.message("a", { k: "v" }), { dir_spool: { path: "spool" } });
      const sidecar = readdirSync(lab.dir.file("spool")).find((name) => name.endsWith(".json"));
      lab.write(`spool/${sidecar}`, "not JSON");
      return lab.read({ dir_spool: { path: "spool" } });
    },
  ),
  claim("a full disk with a dlq", { mqBridge: ["ends", "a"], mqb: ["fails"], log: "ENOSPC" }, async (lab) => {
    const output = through(raw("/dev/full"), { retry: { max_attempts: 2 } }, { dlq: { endpoint: OUT } });
    return [await lab.drain(lab.payloads("a"), output), ...lab.output()];
  }),
];
