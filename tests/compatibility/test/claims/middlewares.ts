import { gzipSync } from "node:zlib";
import { claim, type Lab, OUT, raw, through } from "../lab.ts";
import { httpServer } from "../servers.ts";
import { key } from "./files.ts";

/** Passes the payloads through an input middleware. */
const apply =
  (middleware: object, ...payloads: string[]) =>
  (lab: Lab) =>
    lab.read(through(lab.payloads(...payloads), middleware));
const dedup = (options: object) => ({ deduplication: { store: "memory://keys", ttl_seconds: 60, ...options } });
const aggregate = (options: object) => ({
  aggregate: { consistency: "single_writer", key: "${payload:k}", into: "s", fields: { n: "count" }, ...options },
});
const expression = (text: string) => ({ transform: { expression: text } });
const schema = (properties: object) => ({ transform: { schema: { type: "object", properties } } });

async function lookUp(lab: Lab, payload: string, response: object, options: object = {}) {
  const { url, requests } = await httpServer(lab, () => response);
  const metadata = { http_method: "GET", http_path: "/users/${payload:id}" };
  const lookup = { from: { http: { url } }, metadata, into: "user", ...options };
  const result = await lab.drain(lab.payloads(payload), through(OUT, { lookup }));
  return { output: [result, ...lab.output()], path: requests[0]?.path };
}

export const middlewares = [
  claim(
    "a key from metadata that the input never has",
    { mqBridge: ["ends", "a"], mqb: ["fails"], log: "needs the metadata" },
    apply(dedup({ key: "${metadata:region}" }), "a"),
  ),
  claim(
    "a deduplication key without a token",
    { mqBridge: ["ends", "a"], mqb: ["fails"], log: "cannot tell messages apart" },
    apply(dedup({ key: "id" }), "a", "b"),
  ),
  claim(
    "a deduplication key with an unclosed token",
    { mqBridge: ["ends", "a"], mqb: ["fails"], log: "cannot tell messages apart" },
    apply(dedup({ key: "${payload:id" }), "a", "b"),
  ),
  claim(
    "deduplication with store and sled_path",
    { mqBridge: ["ends", "a"], mqb: ["fails"], log: "cannot be combined" },
    apply(dedup({ sled_path: "db" }), "a"),
  ),
  claim(
    "a default that does not fit its schema",
    { mqBridge: ["ends", '{"a":1}'], mqb: ["fails"], log: "does not match the schema" },
    apply(schema({ a: { type: "integer", default: "x" } }), '{"a":1}'),
  ),
  claim(
    "the mapping path $.",
    { mqBridge: ["ends", '{"all":{"a":1}}'], mqb: ["fails"], log: "not a valid field path" },
    apply({ transform: { mapping: { all: "$." } } }, '{"a":1}'),
  ),
  claim(
    "the mapping path $x",
    { mqBridge: ["ends", '{"y":1}'], mqb: ["ends", '{"y":2}'] },
    apply({ transform: { mapping: { y: "$x" } } }, '{"x":1,"$x":2}'),
  ),
  claim("a lookup from a file", { mqBridge: true, mqb: false, log: "would store the message" }, async (lab) => {
    await lab.drain(lab.payloads("{}"), through(OUT, { lookup: { from: raw("customers"), into: "a" } }));
    return lab.output("customers").includes("{}");
  }),
  claim("two lookups into one field", { mqBridge: "ends", mqb: "fails", log: "same field" }, (lab) => {
    const entry = { from: { static: "1" }, into: "a" };
    return lab.drain(lab.payloads("{}"), through(OUT, { lookup: { entries: [entry, entry] } }));
  }),
  claim(
    "a lookup that returns bytes",
    { mqBridge: ["ends", '{"id":1,"user":"\ufffd"}'], mqb: ["fails"], log: "not valid UTF-8" },
    async (lab) => (await lookUp(lab, '{"id":1}', { body: Buffer.of(255) })).output,
  ),
  claim(
    "a lookup path with a slash in a value",
    { mqBridge: "/users/a/b", mqb: "/users/a%2Fb" },
    async (lab) => (await lookUp(lab, '{"id":"a/b"}', { json: 1 })).path,
  ),
  claim(
    "a message encrypted with another key",
    { mqBridge: ["ends"], mqb: ["fails"], log: "cannot be decrypted" },
    async (lab) => {
      await lab.drain(lab.payloads("a"), through({ file: { path: "sealed" } }, { encryption: { key: key(1) } }));
      return lab.read(through({ file: { path: "sealed" } }, { encryption: { key: key(2) } }));
    },
  ),
  claim(
    "a payload that decompresses to 101 MiB",
    { mqBridge: "ends", mqb: "fails", log: "decompresses to more than" },
    (lab) => {
      const input = lab.message(gzipSync(Buffer.alloc(101 << 20), { level: 1 }));
      return lab.drain(through(input, { compression: { algorithm: "gzip", on_error: "fail" } }), {});
    },
  ),
  claim(
    "aggregate with on_error: fail",
    {
      mqBridge: ["ends", '{"k":1,"s":{"n":1}}', '{"k":1,"s":{"n":2}}'],
      mqb: ["fails", '{"k":1,"s":{"n":1}}'],
      log: "stopped at ",
    },
    apply(aggregate({ on_error: "fail" }), '{"k":1}', "{}", '{"k":1}'),
  ),
  claim(
    "aggregate: an invalid date",
    { mqBridge: ["ends", '{"k":1,"t":"2023-02-29T00:00:00Z","s":{"n":1.0}}'], mqb: ["fails"], log: "not a time" },
    apply(aggregate({ time: "t", fields: { n: "decayed_count(1m)" } }), '{"k":1,"t":"2023-02-29T00:00:00Z"}'),
  ),
  claim(
    "aggregate: null in a composite key",
    { mqBridge: ["ends", '{"k":1,"j":null,"s":{"n":1}}'], mqb: ["fails"], log: "has no value" },
    apply(aggregate({ key: "${payload:k}:${payload:j}" }), '{"k":1,"j":null}'),
  ),
  claim(
    "aggregate: the keys 7 and 7.0",
    {
      mqBridge: ["ends", '{"k":7,"s":{"n":1}}', '{"k":7.0,"s":{"n":1}}'],
      mqb: ["ends", '{"k":7,"s":{"n":1}}', '{"k":7.0,"s":{"n":2}}'],
    },
    apply(aggregate({}), '{"k":7}', '{"k":7.0}'),
  ),
  claim(
    "aggregate: 0.1 + 0.2",
    {
      mqBridge: ["ends", '{"k":1,"v":0.1,"s":{"sum":0.1}}', '{"k":1,"v":0.2,"s":{"sum":0.30000000000000004}}'],
      mqb: ["ends", '{"k":1,"v":0.1,"s":{"sum":0.1}}', '{"k":1,"v":0.2,"s":{"sum":0.3}}'],
    },
    apply(aggregate({ fields: { sum: "sum(v)" } }), '{"k":1,"v":0.1}', '{"k":1,"v":0.2}'),
  ),
  claim(
    "a long integer converted to a string",
    { mqBridge: ["ends", '{"a":"1.2345678901234567e+20"}'], mqb: ["ends", '{"a":"123456789012345678901"}'] },
    apply(schema({ a: { type: "string" } }), '{"a":123456789012345678901}'),
  ),
  claim(
    "1.0 in the enum [1]",
    { mqBridge: ["ends"], mqb: ["ends", '{"a":1.0}'] },
    apply(schema({ a: { enum: [1] } }), '{"a":1.0}'),
  ),
  claim(
    "string(3 / 2)",
    { mqBridge: ["ends", '{"a":"1.50"}'], mqb: ["ends", '{"a":"1.5"}'] },
    apply(expression("{ a: string(3 / 2) }"), "{}"),
  ),
  claim(
    "a computed number with 19 digits",
    { mqBridge: ["ends", '{"a":1.2345678901234568e+16}'], mqb: ["ends", '{"a":12345678901234567.9}'] },
    apply(expression("{ a: a + 0.01 }"), '{"a":12345678901234567.89}'),
  ),
  claim(
    "a date in another zone, as a string",
    {
      mqBridge: ["ends", '["2024-01-01T10:00:00Z","2024-01-01T13:00:00+01:00"]'],
      mqb: ["ends", '["2024-01-01T10:00:00Z","2024-01-01T13:00:00+01:00"]'],
    },
    apply(
      expression('[string(d(a)), `${d(b, "Europe/Berlin")}`]'),
      '{"a":"2024-01-01T12:00:00+02:00","b":"2024-01-01T12:00:00Z"}',
    ),
  ),
  claim(
    "a date in a string function",
    { mqBridge: ["ends", "[true]"], mqb: ["fails"], log: "is a date" },
    apply(expression('[startsWith(d("2024-01-01"), "2024")]'), "{}"),
  ),
  claim(
    "an index into a string",
    { mqBridge: ["ends", '["a","a"]'], mqb: ["ends", '[null,"a"]'] },
    apply(expression("[s[0], s[0:0]]"), '{"s":"ab"}'),
  ),
  claim(
    "the last digit of 1 / 3",
    { mqBridge: ["ends", "[0.33333333333333337]"], mqb: ["ends", "[0.3333333333333333]"] },
    apply(expression("[1 / 3]"), "{}"),
  ),
  claim(
    "%Z in a date format",
    { mqBridge: ["ends", '{"a":"CET"}'], mqb: ["ends", '{"a":"Europe/Berlin"}'] },
    apply(expression('{ a: d("2024-01-01T12:00:00Z").tz("Europe/Berlin").format("%Z") }'), "{}"),
  ),
  claim(
    "a string compared with true",
    { mqBridge: ["ends"], mqb: ["ends", '{"a":"true"}'] },
    apply({ filter: "a == true" }, '{"a":"true"}'),
  ),
  claim("a binary payload in a template", { mqBridge: true, mqb: false, log: "not valid UTF-8" }, async (lab) => {
    const { url, requests } = await httpServer(lab, () => ({ json: 1 }));
    const request = { to: { static: { body: "${message:payload}", raw: true } }, forward_to: { http: { url } } };
    await lab.drain(lab.message(Buffer.of(255)), { request });
    return requests[0]?.text === "\ufffd";
  }),
  claim("weak_join: a drain with an incomplete group", { mqBridge: ["ends"], mqb: ["ends", "[2.50]"] }, (lab) =>
    lab.read(
      through(lab.message("2.50", { g: "1" }), { weak_join: { group_by: "g", expected_count: 2, timeout_ms: 60_000 } }),
    ),
  ),
  claim("weak_join: the digits of a payload", { mqBridge: ["ends", "[2.5]"], mqb: ["ends", "[2.50]"] }, (lab) =>
    lab.read(
      through(lab.message("2.50", { g: "1" }), { weak_join: { group_by: "g", expected_count: 1, timeout_ms: 100 } }),
    ),
  ),
  claim(
    "random_panic without allow_fault_injection",
    { mqBridge: ["fails"], mqb: ["ends", "a"] },
    apply({ random_panic: { mode: "panic" } }, "a"),
  ),
  claim("a lookup that gets 301", { mqBridge: "ends", mqb: "fails", log: "301" }, async (lab) => {
    const { url } = await httpServer(lab, () => ({ status: 301 }));
    const output = through(OUT, { lookup: { from: { http: { url } }, into: "a" } });
    return lab.drain(lab.payloads('{"a":1}', '{"b":1}'), output, { batch_size: 1 });
  }),
  claim(
    "a payload that decompresses to 1000 times its size",
    { mqBridge: "ends", mqb: "fails", log: "decompress to more than" },
    async (lab) => {
      const input = lab.message(gzipSync(Buffer.alloc(32 << 20), { level: 9 }));
      return lab.drain(through(input, { compression: { algorithm: "gzip", on_error: "fail" } }), {});
    },
  ),
  claim("a filter on an empty payload", { mqBridge: ["fails"], mqb: ["ends"] }, (lab) =>
    lab.read(through(lab.message(""), { filter: "a == 1" })),
  ),
];
