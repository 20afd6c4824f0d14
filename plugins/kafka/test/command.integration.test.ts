import { fileURLToPath } from "node:url";
import { runProcess, TempDir } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";
import { createTopic, produce, withAdmin } from "./admin.ts";
import { AdvertisingProxy } from "./advertising-proxy.ts";
import { addressOf, freshName, KAFKA_URL, withKafka } from "./server.ts";

const ROOT = fileURLToPath(new URL("../../..", import.meta.url));
const COUNT = 30;

async function mqb(dir: TempDir, ...args: readonly string[]): Promise<string> {
  const command = [`${ROOT}/apps/cli/dist/mqb.cjs`, ...args, "--plugin", `${ROOT}/plugins/kafka`];
  await using running = runProcess({ args: command, cwd: dir.path, env: { HOME: dir.path } });
  const { code } = await running.ended;
  expect(code, running.stderr).toBe(0);
  return running.stdout;
}

await withKafka(() => {
  describe("the command", () => {
    it("prints a topic from the beginning without joining a group or committing", async () => {
      await using dir = await TempDir.create();
      const topic = freshName();
      await createTopic(topic, { numPartitions: 2 });
      const values = Array.from({ length: COUNT }, (_, n) => `{"n":${n}}`);
      await produce(
        topic,
        values.map((value) => ({ value, key: value })),
      );
      // The proxy sees every request of the command, so a commit under any group name would be noticed.
      const proxy = await AdvertisingProxy.to(addressOf(KAFKA_URL));
      onTestFinished(() => proxy.close());
      const apis = new Set<number>();
      proxy.onRequest = (api) => void apis.add(api);
      const printed = await mqb(dir, "copy", `kafka://127.0.0.1:${proxy.address.port}/${topic}`, "-", "--drain");
      expect(printed.split("\n").sort()).toEqual(["", ...values].sort());
      const [FETCH, OFFSET_COMMIT, JOIN_GROUP] = [1, 8, 11];
      expect([FETCH, OFFSET_COMMIT, JOIN_GROUP].filter((api) => apis.has(api))).toEqual([FETCH]);
    });

    it("commits nothing in a dry run, and resumes after a limit", async () => {
      await using dir = await TempDir.create();
      const topic = freshName();
      await createTopic(topic, { numPartitions: 2 });
      const values = Array.from({ length: COUNT }, (_, n) => `${n}`);
      await produce(
        topic,
        values.map((value) => ({ value, key: value })),
      );
      const committed = async (): Promise<number[]> => {
        const [found] = await withAdmin((admin) => admin.fetchOffsets({ groupId: topic }));
        return found?.partitions.map(({ offset }) => Number(offset)).filter((offset) => offset >= 0) ?? [];
      };
      const input = { kafka: { url: KAFKA_URL, topic, group_id: topic } };
      const output = { file: { path: "never.txt", format: "raw" } };
      await dir.write("config.yml", JSON.stringify({ routes: { r: { input, output } } }));
      const [report] = JSON.parse(await mqb(dir, "run", "--dry-run", "--limit", "5", "--json")) as [
        { messages: unknown[] },
      ];
      expect(report.messages).toHaveLength(5);
      expect(await committed()).toEqual([]);

      const copy = [`kafka://${KAFKA_URL}/${topic}?group_id=${topic}`, "file:out.txt?format=raw"];
      await mqb(dir, "copy", ...copy, "--limit", "7");
      expect((await committed()).reduce((sum, offset) => sum + offset, 0)).toBe(7);
      await mqb(dir, "copy", ...copy, "--drain");
      const copied = (await dir.read("out.txt")).trim().split("\n");
      expect(copied.map(Number).sort((a, b) => a - b)).toEqual(values.map(Number));
      await expect(dir.read("never.txt")).rejects.toMatchObject({ code: "ENOENT" });
    });
  });
});
