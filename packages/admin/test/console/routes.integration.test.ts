import { operations } from "@mqb/host";
import { freePort } from "@mqb/testkit";
import { expect, it } from "vitest";
import { serveRoutes } from "../support.ts";
import { expectAccessible, openConsole, openPage, startSink } from "./browser.ts";

it("shows why a sink fails, its recovery, and the route's steps; pauses and resumes", async () => {
  const { page, sink, produce, click, shows } = await openConsole();
  await shows(/^Healthy$/);
  sink.status = 503;
  produce("first");
  await page.getByRole("cell", { name: /Unhealthy.*HTTP 503/ }).waitFor();
  await expectAccessible(page);
  await click("link", "orders");
  await shows(/The target has been failing since/);
  await page.locator(".step.failing", { hasText: "http" }).waitFor();
  sink.status = 200;
  await expect.poll(() => sink.accepted).toEqual(["first"]);
  await shows(/^Healthy$/);
  await page.getByRole("region", { name: "Recent errors" }).getByText("HTTP 503").first().waitFor();

  const steps = page.getByRole("list", { name: "Steps in execution order" }).locator("strong");
  await expect.poll(() => steps.allTextContents()).toEqual(["file", "dlq", "file", "timeout", "http"]);
  await expectAccessible(page);
  await click("button", "Pause");
  await shows(/^Paused$/);
  await click("button", "Resume");
  await shows(/^Healthy$/);
});

it.each([
  ["lookup", '{"id":1}', (url: string) => ({ lookup: { from: url, into: "user" } })],
  ["filter", "not JSON", () => ({ filter: "id > 0" })],
])("blames a failing %s step, not the source", async (name, line, stepOf) => {
  const api = await startSink(503);
  const route = { from: "in.txt?format=raw", steps: [stepOf(api.url)], to: "out.jsonl" };
  const { url, produce } = await serveRoutes({ orders: route });
  const { page, shows } = await openPage(`${url}#route=orders`);
  produce(line);

  await shows(`The ${name} step has been failing`);
  await expect.poll(() => page.locator(".step.failing strong").allTextContents()).toEqual([name]);
});

it("shows which routes deliver nothing and why, and finds them by their health", async () => {
  const [accepting, rejecting] = [await startSink(), await startSink(400)];
  const from = "in.txt?format=raw";
  const { url, produce } = await serveRoutes({
    fine: { from, to: accepting.url },
    refused: { from, to: rejecting.url, dead_letter: "dead.jsonl" },
    starved: { from: "absent.jsonl", to: accepting.url },
    broken: { from, steps: [{ filter: "id > 0" }], to: "out.jsonl" },
  });
  const { page, click, shows } = await openPage(url);
  for (let id = 0; id < 20; id++) produce(`order ${id}`);

  await page.getByRole("row", { name: /^refused .*Needs attention.*messages have failed/ }).waitFor();
  await page.getByRole("row", { name: /^starved .*Needs attention.*does not exist/ }).waitFor();
  await page.getByRole("row", { name: /^broken .*Failed/ }).waitFor();
  await shows("4 routes, 3 with a problem");
  await expectAccessible(page);

  const expected = {
    healthy: ["fine"],
    unhealthy: ["broken", "refused", "starved"],
    attention: ["refused", "starved"],
    failed: ["broken"],
    paused: [],
    " FUSED ": ["refused"],
    http: ["fine", "refused", "starved"],
    kafka: [],
  };
  const listed = async () => (await page.locator("tbody th a").allTextContents()).toSorted();
  for (const [text, names] of Object.entries(expected)) {
    await page.getByLabel("Filter routes").fill(text);
    await expect.poll(listed, { message: text }).toEqual(names);
  }

  await page.getByLabel("Filter routes").clear();
  await click("link", "refused");
  await page
    .getByRole("status")
    .filter({ hasText: /The route needs attention.*messages have failed/ })
    .waitFor();
  rejecting.status = 200;
  produce("order 20");
  await shows(/^Healthy$/);
});

it("does not call a route connected while its target refuses connections", async () => {
  const { url, produce } = await serveRoutes({
    orders: { from: "in.txt?format=raw", to: `http://127.0.0.1:${await freePort()}` },
  });
  const { shows, visibleText } = await openPage(`${url}#route=orders`);
  produce("first");

  await shows("The target has been failing");
  await shows("ECONNREFUSED");
  expect(await visibleText("is connected").count()).toBe(0);
});

it("counts a lag in messages, and the responses of an HTTP target as delivered", async () => {
  const sink = await startSink();
  const memory = { memory: { topic: `lag-${sink.url.split(":").at(-1)}`, capacity: 100 } };
  const { url, host, produce } = await serveRoutes({
    producer: { input: { file: { path: "in.txt", format: "raw", mode: "subscribe" } }, output: memory },
    consumer: { input: memory, output: { http: { url: sink.url } } },
  });
  await host.execute(operations.routePause, { name: "consumer" });
  const { page, click } = await openPage(url);
  const status = () => host.execute(operations.routeStatus, { name: "consumer" });
  // A read that was pending at the pause takes this message.
  produce("first");
  await expect.poll(async () => (await host.execute(operations.routesList, {}))[0]?.messages["delivered"]).toBe(1);
  produce(Array.from({ length: 299 }, () => "next").join("\n"));

  const lag = page.getByRole("row", { name: /^consumer/ }).locator('[data-label="Lag"]');
  await expect.poll(() => lag.textContent()).toMatch(/^(299|300)/);
  await click("link", "consumer");
  await click("button", "Resume");
  await expect.poll(status).toMatchObject({ lag: { messages: 0 } });
  await expect.poll(() => page.locator(".counters div", { hasText: /^delivered/ }).textContent()).toBe("delivered300");
});

it("holds the retries of a paused route until it is resumed", async () => {
  const sink = await startSink(503);
  const { url, produce } = await serveRoutes({ orders: { from: "in.txt?format=raw", to: sink.url, batch_size: 1 } });
  const { page, click, shows } = await openPage(`${url}#route=orders`);
  produce("first\nsecond\nthird");
  await shows("The target has been failing");

  await click("button", "Pause");
  await shows(/^Paused$/);
  await shows("The route is paused.");
  sink.status = 200;
  // The page's clock shows that mqb has had the time for another attempt.
  await page.getByText(/Failing for (?:[2-5]\d s|\d+ min)/).waitFor();
  expect(sink.accepted).toEqual([]);

  await click("button", "Resume");
  await expect.poll(() => sink.accepted.toSorted()).toEqual(["first", "second", "third"]);
});

it("asks before it starts a route that has ended", async () => {
  const { host, click, shows } = await openConsole();
  await host.execute(operations.routeStop, { name: "orders" });
  await click("link", "orders");
  await click("button", "Start…");
  await shows("A source without a checkpoint is read from its beginning.");
  await click("button", "Start the route");
  await shows(/^Healthy$/);
});
