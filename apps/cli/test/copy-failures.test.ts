import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { inProcessFolder } from "./support/in-process.ts";
import { startMain } from "./support/main.ts";

const folder = inProcessFolder();
const read = (name: string): string => readFileSync(join(folder.path, name), "utf8");

/** The second record cannot be a row of a CSV file. */
const ROWS = '{"id":1}\n[200]\n{"id":3}\n';
const STORES_POSITION = "in.jsonl?mode=group_subscribe&group_id=g";
const copy = (target: string, ...flags: string[]) => folder.mqb(["copy", STORES_POSITION, target, "--drain", ...flags]);

describe("a copy that stores a position", () => {
  it.each(["1024", "1"])(
    "fails at the same record in every run until it is repaired, in batches of %s",
    async (size) => {
      folder.write("in.jsonl", ROWS);
      for (let run = 0; run < 2; run++) {
        const { code, stderr } = await copy("out.csv", "--append", "--batch-size", size);
        expect(code).toBe(1);
        expect(stderr).toMatch(/stopped at .*in\.jsonl/);
        expect(stderr.match(/is not a JSON object/g)).toHaveLength(1);
        expect(read("out.csv")).toBe("id\n1\n");
      }
      folder.write("in.jsonl", ROWS.replace('[200]\n{"id":3}', '{"id":2}\n{"id":3}'));
      expect((await copy("out.csv", "--append")).code).toBe(0);
      // The acknowledged bytes are unchanged, so the copy continues after them.
      expect(read("out.csv")).toBe("id\n1\n2\n3\n");
    },
  );

  it("continues with the dead-letter suffix that its error suggests", async () => {
    folder.write("in.jsonl", ROWS);
    const { stderr } = await copy("out.csv");
    expect(stderr).toContain("--append");
    const suffix = /'(\|dlq[^']+)'/.exec(stderr)![1];
    expect((await copy(`out.csv${suffix}`, "--append")).code).toBe(0);
    expect(read("out.csv")).toBe("id\n1\n3\n");
    expect(read("rejected.jsonl")).toContain("[200]");
  });

  it("states the remedy for the cause once", async () => {
    folder.write("in.jsonl", ROWS);
    expect((await copy("out.parquet")).stderr.match(/convert it to a JSON object/g)).toHaveLength(1);
  });

  it("exits with 0 if it is told to drop", async () => {
    folder.write("in.jsonl", ROWS);
    expect((await copy("out.csv")).code).toBe(1);
    expect((await copy("out.csv", "--append", "--on-error", "drop")).code).toBe(0);
    expect(read("out.csv")).toBe("id\n1\n3\n");
  });

  it("drops what --filter cannot evaluate if it is told to drop", async () => {
    folder.write("in.jsonl", '{"id":1}\nnot json\n{"id":3}\n');
    expect((await copy("out.jsonl", "--filter", "id > 0", "--on-error", "drop")).code).toBe(0);
    expect(read("out.jsonl")).toBe('{"id":1}\n{"id":3}\n');
  });

  it("keeps the rows that its position covers when it fails after --overwrite", async () => {
    folder.write("in.jsonl", ROWS);
    folder.write("out.csv", "old\n");
    expect((await copy("out.csv", "--overwrite")).code).toBe(1);
    expect(read("out.csv")).toBe("id\n1\n");
  });
});

describe("a copy that reads the same rows in every run", () => {
  it("copies the other rows and exits with 1", async () => {
    folder.write("in.jsonl", ROWS);
    expect((await folder.mqb(["copy", "in.jsonl", "out.csv"])).code).toBe(1);
    expect(read("out.csv")).toBe("id\n1\n3\n");
  });

  it("stops at the record with --on-error fail", async () => {
    folder.write("in.jsonl", ROWS);
    expect((await folder.mqb(["copy", "in.jsonl", "out.csv", "--on-error", "fail"])).code).toBe(1);
    expect(read("out.csv")).toBe("id\n1\n");
  });
});

it.each([
  ["fail", /to the dead letters/],
  ["drop", /dropped /],
])(
  "after a signal, an invalid message of an input that cannot redeliver under on_error: %s does not fail the run",
  async (policy, logged) => {
    folder.write("in.jsonl", ROWS);
    folder.write(
      "mqb.yaml",
      `routes:
      feed: { input: { file: { path: in.jsonl, format: raw } }, output: { memory: { topic: rows } } }
      write:
        on_error: ${policy}
        input: { memory: { topic: rows, enable_nack: false } }
        output: { file: { path: out.csv, format: csv } }`,
    );
    const run = startMain(["run", "-c", "mqb.yaml", "--no-metrics"], { cwd: folder.path });
    await Promise.any([run.waitFor(logged), run.waitFor(logged, "stdout")]);
    expect((await run.stop()).code).toBe(0);
  },
);
