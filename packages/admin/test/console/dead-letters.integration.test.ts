import { randomUUID } from "node:crypto";
import { operations } from "@mqb/host";
import pg from "pg";
import { expect, it, onTestFinished } from "vitest";
import { serveKeyed, serveRoutes } from "../support.ts";
import { expectAccessible, openConsole, openPage, startSink } from "./browser.ts";
import { runProcess } from "./process.ts";

/** Opens the dead letters of a route that has stored `count` of them in PostgreSQL. */
async function openLetters(count: number) {
  const client = new pg.Client(process.env["MQB_TEST_POSTGRES_URL"]);
  const table = `dead_${randomUUID().slice(0, 8)}`;
  await client.connect();
  onTestFinished(async () => {
    await client.query(`DROP TABLE IF EXISTS ${table}, ${table}_replayed`);
    await client.end();
  });
  const sink = await startSink(422);
  const store = `${process.env["MQB_TEST_POSTGRES_URL"]}?table=${table}`;
  const { url, host, produce } = await serveRoutes({
    orders: { from: "in.txt?format=raw", to: sink.url, dead_letter: store },
  });
  const pending = async () => (await host.execute(operations.dlqList, { route: "orders" })).total;

  produce(Array.from({ length: count }, (_, id) => `{"id":${id}}`).join("\n"));
  await expect.poll(pending).toBe(count);
  return { sink, pending, produce, ...(await openPage(`${url}#route=orders&tab=dead-letters`)) };
}

it("discards nothing for a held or repeated Enter key, a double click or Escape", async () => {
  const { page, pending, produce, button, click, shows, focused } = await openLetters(30);
  const discard = button("Discard all 30 messages…");
  const dialog = page.getByRole("dialog", { name: "Discard all 30 messages of orders?" });

  await discard.focus();
  for (let repeat = 0; repeat < 15; repeat++) await page.keyboard.down("Enter");
  await page.keyboard.up("Enter");
  await dialog.waitFor();
  expect(await focused()).toBe("Cancel");
  await expectAccessible(page);

  for (const key of ["Enter", "Escape"]) {
    await page.keyboard.press(key);
    await dialog.waitFor({ state: "hidden" });
    expect(await focused()).toBe("Discard all 30 messages…");
    await discard.dblclick();
    await dialog.getByRole("button", { name: "Cancel" }).focus();
  }
  expect(await pending()).toBe(30);

  // The list follows the route, but the open question still means the letters that it has counted.
  produce('{"id":"late"}');
  await shows("Discard all 31 messages…");
  await click("button", "Discard 30 messages");
  await shows("Discarded 30 messages.");
  expect([await pending(), await focused()]).toEqual([1, expect.stringContaining("Discarded 30 messages.")]);
});

it("keeps the selection and the focus while paging, and leaves a page that has become empty", async () => {
  const { page, rows, pending, button, click, shows, focused } = await openLetters(52);
  const tickFirst = () => page.locator(".letter input").first().check();

  await tickFirst();
  await click("button", "Next");
  await shows("Page 2 of 3");
  await button("Discard 1 selected…").waitFor();
  await page.keyboard.press("Enter");
  await shows("Page 3 of 3");
  expect(await focused()).toBe("Next");

  await page.getByLabel("Select this page").check();
  await click("button", "Discard 3 selected…");
  await shows("Discard 3 selected messages of orders (1 not on this page)?");
  await click("button", "Discard 3 messages");

  await shows("Page 2 of 2");
  await button("Discard all 49 messages…").waitFor();
  expect([await pending(), await rows.count()]).toEqual([49, 25]);
});

it("shows a failed replay where the user is, and keeps the correction", async () => {
  const { page, rows, sink, click, shows, focused } = await openLetters(25);
  await rows.last().click();
  await click("button", "Edit…");
  await click("button", "Cancel");
  expect(await focused()).toBe("Edit…");
  await page.keyboard.press("Enter");
  await page.keyboard.press("ControlOrMeta+A");
  await page.keyboard.type("fixed");

  await click("button", "Replay with this payload");
  const notice = page.getByRole("status").filter({ hasText: "1 message failed again" });
  expect((await notice.boundingBox())!.y).toBeGreaterThanOrEqual(0);
  expect(await page.evaluate("scrollY")).toBeGreaterThan(500);

  sink.status = 200;
  await click("button", "Replay with this payload");
  await shows("Replayed 1 message.");
  expect(sink.accepted).toEqual(["fixed"]);
});

it("reads a RabbitMQ queue only with consent, and again only after an action", async () => {
  const sink = await startSink(422);
  const queue = { url: process.env["MQB_TEST_RABBITMQ_URL"], queue: `dead-${randomUUID()}` };
  const expiring = { "x-queue-type": "classic", "x-expires": 600_000 };
  const mqb = await runProcess(sink.url, { amqp: { ...queue, arguments: expiring } });
  const { page, rows, click, shows } = await openPage(`${mqb.url}#route=orders&tab=send`);
  let peeks = 0;
  page.on("request", (request) => (peeks += Number(request.url().endsWith("dlq_peek"))));
  await page.getByLabel("Payload").fill("first");
  await click("button", "Send");
  await click("link", "See why.");

  await shows("has a side effect");
  expect(peeks).toBe(0);
  await click("button", "Read the queue");
  await rows.click();

  mqb.signal("SIGSTOP");
  await shows(/^Disconnected$/);
  mqb.signal("SIGCONT");
  await shows(/^Live$/);
  await click("link", "Overview");
  await click("link", "Dead letters");
  sink.status = 200;
  await click("button", "Replay this message");
  await shows("No dead letters");
  expect([sink.accepted, peeks]).toEqual([["first"], 2]);
});

it("says when a step has filtered out a replayed message", async () => {
  const sink = await startSink();
  const { url, produce } = await serveRoutes({
    orders: { from: "in.txt?format=raw", steps: [{ filter: "id > 0" }], to: sink.url, dead_letter: "dead.jsonl" },
  });
  const { page, rows, click } = await openPage(`${url}#route=orders&tab=dead-letters`);
  produce("not JSON");
  await rows.click();
  await click("button", "Edit…");
  await page.getByLabel("Edited payload").fill('{"id":0}');
  await click("button", "Replay with this payload");

  expect(await page.locator(".result .notice.warning").textContent()).toBe(
    "Replayed 0 messages. A step filtered out 1 message, which the target did not receive.",
  );
  expect(sink.accepted).toEqual([]);
});

it("edits the whole of a long payload, and says why it cannot edit a binary one", async () => {
  const { page, host, rows, sink, deadLetter, click, shows } = await openConsole();
  const long = `${"x".repeat(20_000)} end`;
  await deadLetter(long);
  await click("link", "orders");
  await click("link", "Dead letters");
  await rows.click();
  await click("button", "Edit…");
  await expect.poll(() => page.getByLabel("Edited payload").inputValue()).toBe(long);
  await click("button", "Replay with this payload");
  await shows("No dead letters");
  expect(sink.accepted).toEqual([long]);

  sink.status = 422;
  await host.execute(operations.routeSend, { name: "orders", payload: "/wA=", encoding: "base64" });
  await rows.click();
  await shows("A binary payload cannot be edited.");
});

it("lists the letters in a route's own file, and asks before one could overwrite a newer record", async () => {
  const { page, rows, produce, sink, click, shows } = await openConsole({ start: serveKeyed });
  sink.status = 422;
  produce('{"id":7}');
  await click("link", "orders");
  await shows("1 message saved in the dead letters");
  sink.status = 200;
  await click("link", "Dead letters");
  await rows.click();

  await click("button", "Replay this message");
  await shows("1 message could overwrite a newer record");
  await expectAccessible(page);
  expect(sink.accepted).toEqual([]);

  await click("button", "Replay anyway…");
  await click("button", "Overwrite with 1 message");
  await shows("Replayed 1 message.");
  await shows("No dead letters");
  expect(sink.accepted).toEqual(['{"id":7}']);
});

it("confirms a bulk action with its scope, and offers none while a search is not submitted", async () => {
  const { page, sink, deadLetter, button, click, shows } = await openConsole();
  await deadLetter("green tea", "green pea", "coffee");
  await click("link", "orders");
  await click("link", "Dead letters");
  await button("Replay all 3 messages…").waitFor();

  await page.getByLabel("Search dead letters").fill(" green ");
  await shows("Select Search to apply your text");
  expect(await button(/replay|discard/i).count()).toBe(0);

  await click("button", "Search");
  await click("button", "Replay all 2 messages…");
  await shows("Replay all 2 messages of orders with the text “green”?");
  expect(sink.accepted).toEqual([]);
  await click("button", "Replay 2 messages");
  await shows("Replayed 2 messages.");
  expect(sink.accepted.toSorted()).toEqual(["green pea", "green tea"]);
});
