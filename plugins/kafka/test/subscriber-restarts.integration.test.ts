import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CollectingPublisher, recordingLogger } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import type { KafkaOptions } from "../src/index.ts";
import { addPartitions, produce } from "./admin.ts";
import { kafka, startRoute, texts, topicWith } from "./routes.ts";
import { withKafka } from "./server.ts";

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), "mqb-kafka-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

async function subscribe(topics: string | string[], baseDir: string, options: KafkaOptions = {}) {
  const [sink, log] = [new CollectingPublisher(), recordingLogger()];
  const route = await startRoute({ input: kafka(topics, options) }, sink, { baseDir, log });
  const expectValues = (values: string) => expect.poll(() => texts(sink.messages).sort().join("")).toBe(values);
  return { route, log, expectValues };
}

await withKafka(() => {
  describe("a route without a group", () => {
    it.each([
      ["reads what was written while it was stopped", {}, "23"],
      ["skips that with start_from: latest", { start_from: "latest" }, "3"],
    ])("%s", async (_, options, expected) => {
      const [topic, baseDir] = [await topicWith([{ value: "0" }]), folder()];
      const first = await subscribe(topic, baseDir, options);
      await produce(topic, [{ value: "1" }]);
      await first.expectValues("1");
      await first.route.stop();

      await produce(topic, [{ value: "2" }]);
      const second = await subscribe(topic, baseDir, options);
      await produce(topic, [{ value: "3" }]);
      await second.expectValues(expected);
    });

    it("resumes an idle and a new partition, and starts at the end of a topic that was added to it", async () => {
      const [topic, added, baseDir] = [await topicWith([{ value: "0" }]), await topicWith([{ value: "0" }]), folder()];
      await (await subscribe(topic, baseDir)).route.stop();

      await addPartitions(topic, 2);
      await produce(
        topic,
        [0, 1].map((partition) => ({ partition, value: `${partition + 1}` })),
      );
      const second = await subscribe([topic, added], baseDir);
      await produce(added, [{ value: "3" }]);
      await second.expectValues("123");
    });

    it("sees every record beside a replica whose folder is the same, a copy, or not writable", async () => {
      const topic = await topicWith([], { numPartitions: 2 });
      const [baseDir, copy, unwritable] = [folder(), folder(), folder()];
      writeFileSync(join(unwritable, ".mqb"), "");
      const first = await subscribe(topic, baseDir);
      cpSync(baseDir, copy, { recursive: true });
      const others = await Promise.all([baseDir, copy, unwritable].map((path) => subscribe(topic, path)));

      await produce(
        topic,
        [0, 1].map((partition) => ({ partition, value: `${partition}` })),
      );
      for (const replica of [first, ...others]) await replica.expectValues("01");
      expect(others.map(({ log }) => log.text().includes("cannot keep"))).toEqual([true, false, true]);
    });
  });
});
