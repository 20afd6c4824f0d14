import { eventually, FakeClock, within } from "@mqb/testkit";
import { afterAll, expect, it, onTestFinished, vi } from "vitest";
import { connect } from "../src/client.ts";
import { parseUrl } from "../src/url.ts";
import { MONGODB_URL, testDatabase } from "./servers.ts";

const db = testDatabase();
await db.command({ createUser: "reader", pwd: "s3cret-word", roles: ["read"] });
afterAll(() => db.removeUser("reader"));

it("waits for a command as long as the server runs it, for a user without special privileges", async () => {
  await db.collection("slow").insertOne({});
  const clock = new FakeClock();
  const fail = vi.fn();
  const url = parseUrl(`mongodb://reader:s3cret-word@${new URL(MONGODB_URL).host}/${db.databaseName}`);
  const client = await connect(url, {}, { baseDir: ".", path: "input", clock, fail });
  onTestFinished(() => client.close());
  const slow = client.db(db.databaseName).collection("slow").findOne({ $where: "sleep(120000) || true" });
  const ended = Promise.allSettled([slow]);
  const admin = db.client.db("admin");
  const $match = { ns: `${db.databaseName}.slow`, secs_running: { $gte: 2 } };
  const running = await eventually(
    () => admin.aggregate([{ $currentOp: { allUsers: true } }, { $match }]).next(),
    "a long command",
  );
  const kill = () => admin.command({ killOp: 1, op: running["opid"] });
  onTestFinished(async () => void (await kill()));

  for (let round = 0; round < 4; round++) {
    const inquired = new Promise((resolve) => client.once("connectionCheckedIn", resolve));
    await clock.advance(30_000);
    await within(inquired, "the inquiry");
    await clock.advance(20_000);
  }
  expect(fail).not.toHaveBeenCalled();
  await kill();
  await ended;
  expect(clock.pending).toBe(0);
});
