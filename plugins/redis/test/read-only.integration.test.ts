import { drainReadOnly } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import plugin from "../src/index.ts";
import { adminClient, REDIS_URL, uniqueName } from "./servers.ts";

it("a dry run reads from the position of a group, without creating or joining one", async () => {
  const client = await adminClient(REDIS_URL);
  const stream = uniqueName();
  onTestFinished(async () => {
    await client.del(stream);
    client.disconnect();
  });
  const first = await client.xadd(stream, "*", "payload", "a");
  await client.xadd(stream, "*", "payload", "b");
  await client.xgroup("CREATE", stream, "existing", first!);
  const before = await client.xinfo("GROUPS", stream);
  const read = async (options: object) =>
    (await drainReadOnly([plugin], { redis_streams: { url: REDIS_URL, stream, ...options } })).map((one) => one.text());
  expect(await read({ group: "existing" })).toEqual(["b"]);
  expect(await read({ group: "new", read_from_start: true })).toEqual(["a", "b"]);
  expect(await client.xinfo("GROUPS", stream)).toEqual(before);
});
