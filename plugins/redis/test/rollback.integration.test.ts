import { expect, it, onTestFinished } from "vitest";
import { adminClient, REDIS_URL, testBridge, uniqueName } from "./servers.ts";

const admin = await adminClient(REDIS_URL);

/** A reader without a group that has received the entries `1-0`, `5-0` and `9-0` in separate reads. */
async function startReader() {
  const stream = uniqueName();
  await admin.call("acl", ["SETUSER", stream, "on", ">s3cret", `~${stream}`, "+@stream"]);
  onTestFinished(async () => void (await admin.multi().del(stream).acl("DELUSER", stream).exec()));
  for (const id of ["1-0", "5-0", "9-0"]) await admin.xadd(stream, id, "payload", `old ${id}`);

  const { start, texts, log } = testBridge();
  const login = { url: REDIS_URL, username: stream, password: "s3cret" };
  await start({ input: { redis: { ...login, stream, subscriber_mode: true, read_from_start: true } }, batch_size: 1 });
  await expect.poll(texts).toHaveLength(3);

  /** Changes the stream and disconnects the reader in one step, as a failover does. Returns the later messages. */
  const failOver = async (...commands: string[][]): Promise<string[]> => {
    const changes = commands.map(([name, ...args]) => [name!, stream, ...args]);
    await admin.multi([["client", "KILL", "USER", stream], ...changes]).exec();
    await admin.xadd(stream, "99-0", "payload", "end");
    await expect.poll(texts).toContain("end");
    // A message whose ack was still on its way is delivered again.
    return texts().filter((text) => text.startsWith("new"));
  };
  return { failOver, log };
}

const add = (id: string, age: string) => ["xadd", id, "payload", `${age} ${id}`];

it.each([
  ["lower ids", ["3-0", "7-0"]],
  ["the same ids", ["5-0", "9-0"]],
])("a reader without a group receives the entries that a new primary added with %s", async (_name, ids) => {
  const { failOver, log } = await startReader();
  const received = await failOver(["del"], add("1-0", "old"), ...ids.map((id) => add(id, "new")));
  expect(received).toEqual(ids.map((id) => `new ${id}`));
  expect(log.at("warn")).toContainEqual(expect.stringContaining("reading again after 1-0"));
});

it("a reader without a group starts again if the new primary has none of its entries", async () => {
  const { failOver } = await startReader();
  expect(await failOver(["del"], add("0-1", "new"))).toEqual(["new 0-1"]);
});

it.each([[["xdel", "9-0"]], [["xtrim", "MAXLEN", "0"]]])("%j is not taken for a rollback", async (command) => {
  const { failOver, log } = await startReader();
  await failOver(command);
  expect(log.text()).not.toContain("reading again");
});
