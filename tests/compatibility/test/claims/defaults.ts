import { gzipSync } from "node:zlib";
import { claim, csv, OUT, raw } from "../lab.ts";
import { postgres } from "../servers.ts";
import { store, table } from "../tables.ts";

/** Defaults of mq-bridge that lose or change data. */
export const defaults = [
  claim("appending to a file without a final delimiter", { mqBridge: ["ab"], mqb: ["a", "b"] }, async (lab) => {
    lab.write("out", "a");
    await lab.drain(lab.payloads("b"));
    return lab.output();
  }),
  claim("appending to compressed data that is cut off", { mqBridge: "ends", mqb: "fails" }, (lab) => {
    lab.write("out", gzipSync("a\n".repeat(1000)).subarray(0, 20));
    return lab.drain(lab.payloads("b"), raw("out", { compression: "gzip" }));
  }),
  claim(
    "a CSV row with too many fields",
    { mqBridge: ["ends", '{"a":"1"}'], mqb: ["fails"], log: "on_ragged" },
    (lab) => lab.read(csv(lab.write("in", "a\n1,2\n"))),
  ),
  claim(
    "a CSV row that is not UTF-8",
    { mqBridge: ["ends", '{"a":"\uFFFD"}'], mqb: ["fails"], log: "encoding" },
    (lab) => lab.read(csv(lab.write("in", Buffer.from("a\n\xe9\n", "latin1")))),
  ),
  claim("a switch without default", { mqBridge: 0, mqb: 1, log: "matches none of the cases" }, async (lab) => {
    await lab.drain(lab.message("a", { kind: "b" }), { switch: { metadata_key: "kind", cases: { a: OUT } } });
    return lab.output(`.mqb/mqb-route-${lab.name}_0/dead-letters.jsonl`).length;
  }),
  claim(
    "a fraction for an integer",
    { mqBridge: ["2"], mqb: [], log: "fraction" },
    store(postgres, "int", "1.5", "v::text"),
  ),
  claim(
    "text that is not hex for a binary column",
    { mqBridge: ["\\x616263"], mqb: [], log: "not hex" },
    store(postgres, "bytea", '"abc"', "v::text"),
  ),
  claim(
    "a time with an offset for a column without a zone",
    { mqBridge: ["2026-01-02 10:00:00"], mqb: ["2026-01-02 08:00:00"] },
    store(postgres, "timestamp", '"2026-01-02T10:00:00+02:00"', "v::text"),
  ),
  claim("a row whose cursor is NULL", { mqBridge: ["fails"], mqb: ["ends", '{"n":null}', '{"n":1}'] }, async (lab) => {
    const db = await postgres(lab, "CREATE TABLE t (n int); INSERT INTO t VALUES (1), (NULL)");
    return lab.read(table(db, { cursor_column: "n" }));
  }),
];
