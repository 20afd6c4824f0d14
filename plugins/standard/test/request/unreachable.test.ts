import { ACCEPTED, Message } from "@mqb/core/plugin";
import { messageBatch, texts } from "@mqb/testkit";
import { expect, it } from "vitest";
import { busy, connectionLost } from "../failures.ts";
import { NEVER } from "../setup.ts";
import { setUp } from "./setup.ts";

it("fails to open if the endpoint is unreachable and replies are needed", async () => {
  const { down, open, opened } = await setUp();
  down.error = connectionLost;
  await expect(open()).rejects.toBe(connectionLost);
  expect(opened).toEqual(["to"]);
});

it("opens without it where the replies are discarded, and opens it later", async () => {
  const { to, down, open, opened, clock, context } = await setUp({ discards: true });
  down.error = connectionLost;
  const publisher = await open();
  expect(publisher.status!()).toMatchObject({ healthy: true, details: { to: { healthy: false } } });
  // It does not reconnect for every batch during the outage.
  for (let n = 0; n < 5; n++) expect(await publisher.send(messageBatch(1), NEVER)).toBeUndefined();
  expect(opened).toEqual(["to", "forward_to", "to"]);
  expect(context.log.at("warn")).toEqual([
    expect.stringMatching(/output\.request\.to cannot be opened/),
    expect.stringContaining("the failures are discarded"),
  ]);
  delete down.error;
  await clock.advance(1_000);
  expect(await publisher.send(messageBatch(1, { from: 9 }), NEVER)).toBeUndefined();
  expect(texts(to.messages)).toEqual(["message 9"]);
});

it("discards all failures and replies", async () => {
  const { to, forward, open } = await setUp({ discards: true });
  const publisher = await open();
  to.failAt([0], busy);
  to.replyWith((message) => message);
  expect(await publisher.send(messageBatch(2), NEVER)).toBeUndefined();
  to.rejectNext(new Error("not an error of mqb"));
  expect(await publisher.send(messageBatch(2), NEVER)).toBeUndefined();
  expect(forward.sends).toEqual([]);
});

it("rejects an invalid configuration even if replies are discarded", async () => {
  const { down, open } = await setUp({ discards: true });
  const { failures } = await import("../failures.ts");
  down.error = failures.CONFIG({});
  await expect(open()).rejects.toBe(down.error);
});

it("reconnects after a connection loss, once pending sends have finished", async () => {
  const { to, forward, open, opened } = await setUp();
  const publisher = await open();
  to.replyWith((message) => new Message(`re: ${message.text()}`));
  to.stall();
  const before = publisher.send(messageBatch(1), NEVER);
  await to.sent(1);
  const stalled = to.send.bind(to);
  to.send = async () => {
    to.send = stalled;
    throw connectionLost;
  };
  expect(await publisher.send(messageBatch(1, { from: 1 }), NEVER)).toEqual([ACCEPTED]);
  expect(to.closes).toBe(0);
  to.release();
  await before;
  expect(to.closes).toBe(1);
  expect(texts(forward.messages)).toEqual(["message 1", "re: message 0"]);
  await publisher.send(messageBatch(1, { from: 2 }), NEVER);
  expect(opened).toEqual(["to", "forward_to", "to"]);
});

it("closes an endpoint that opens late, and opens none after close", async () => {
  const { to, down, open, opened, clock } = await setUp({ discards: true });
  down.error = connectionLost;
  const publisher = await open();
  delete down.error;
  const sending = publisher.send(messageBatch(1), NEVER);
  await publisher.close();
  await sending;
  expect(to.closes).toBe(1);
  await clock.advance(5_000);
  expect(await publisher.send(messageBatch(1), NEVER)).toBeUndefined();
  expect(opened).toEqual(["to", "forward_to", "to"]);
});
