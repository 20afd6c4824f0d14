import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { batchOf, describeError, Message, systemClock } from "@mqb/core/plugin";
import { fakeContext } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";

it.each([
  ["before", []],
  ["after", [new Message('{"id":1}')]],
])("names the schema registry framing of a payload %s the table is created", async (_, valid) => {
  const directory = mkdtempSync(join(tmpdir(), "mqb-sqlite-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const sqlx = { url: `sqlite://${join(directory, "a.db")}`, table: "t", columns: "auto", auto_create_table: true };
  const context = fakeContext({ side: "output", clock: systemClock, plugins: [plugin] });
  const publisher = await context.nested.openPublisher({ sqlx }, "output");
  onTestFinished(() => publisher.close());
  const batch = batchOf([...valid, new Message('\0\0\0\0\x07{"id":2}')]);
  const error = await publisher.send(batch, new AbortController().signal).then(
    (outcomes) => outcomes?.find((outcome) => outcome.type === "failed")?.error,
    (thrown: unknown) => thrown,
  );
  expect(describeError(error)).toMatch(/schema registry framing \(schema id 7\).*schema_registry middleware/);
});
