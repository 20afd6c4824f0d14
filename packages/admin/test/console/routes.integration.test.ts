import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { operations } from "@mqb/host";
import { httpStub } from "@mqb/testkit";
import axe from "axe-core";
import { chromium, type Page } from "playwright-core";
import { expect, it, onTestFinished } from "vitest";
import { serve, serveKeyed } from "./support.ts";

const HOSTILE = '{"id":9223372036854775807,"note":"<img src=x onerror=alert(1)><script>alert(2)</script>"}';

async function openConsole(password = "test-token", replicas: string[] = [], start = serve) {
  const sink = { status: 200, accepted: [] as string[] };
  const stub = await httpStub(({ text }) => {
    if (sink.status === 200) sink.accepted.push(text);
    return { status: sink.status, body: "the sink's explanation" };
  });
  onTestFinished(async () => await stub[Symbol.asyncDispose]());
  const served = await start(stub.url, { token: "test-token", readToken: "read-token", replicas });
  const browser = await chromium.connectOverCDP(process.env["MQB_TEST_CHROMIUM_URL"]!, { timeout: 90_000 });
  onTestFinished(() => browser.close());
  const page = await browser.newPage({ httpCredentials: { username: "any", password } });
  page.setDefaultTimeout(90_000);
  const problems: string[] = [];
  page.on("pageerror", (error) => problems.push(error.message));
  page.on("dialog", (dialog) => problems.push(`dialog: ${dialog.message()}`));
  page.on("console", (message) => /Content Security|Trusted/.test(message.text()) && problems.push(message.text()));
  await page.goto(served.url);
  const click = (role: "link" | "button", name: string) => page.getByRole(role, { name, exact: true }).click();
  const shows = (text: string | RegExp) => page.getByText(text).first().waitFor();
  return { ...served, sink, page, problems, click, shows };
}

async function expectAccessible(page: Page): Promise<void> {
  await page.evaluate(axe.source);
  for (const theme of ["dark", "light"]) {
    const { violations } = await page.evaluate<axe.AxeResults>(
      `document.documentElement.dataset.theme = "${theme}"; axe.run({ preload: false, resultTypes: ["violations"] })`,
    );
    const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
    expect(serious.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${theme} ${id}: ${html}`))).toEqual([]);
  }
}

it("shows why a sink fails, its recovery, and the route's steps; pauses and resumes", async () => {
  const { page, sink, produce, click, shows, problems, server } = await openConsole();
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
  await server.close();
  await shows("The connection to mqb was lost");
  expect(problems).toEqual([]);
});

it("shows a hostile payload exactly in the tap and as a dead letter, and replays it", async () => {
  const { page, host, sink, click, shows, problems } = await openConsole();
  sink.status = 422;
  await click("link", "orders");
  await click("link", "Send a message");
  await page.getByLabel("Payload").fill(HOSTILE);
  await expectAccessible(page);
  // Keep the tap attached, however long the browser takes to reach its tab.
  const timer = setInterval(() => host.supervisor.tap("orders"), 1000);
  onTestFinished(() => clearInterval(timer));
  host.supervisor.tap("orders");
  await click("button", "Send");
  await shows("Dead-lettered: the message was not delivered.");

  await click("link", "Live messages");
  await page.locator("summary").press("Enter");
  expect(await page.locator("pre").textContent()).toBe(
    '{\n  "id": 9223372036854775807,\n  "note": "<img src=x onerror=alert(1)><script>alert(2)</script>"\n}',
  );
  await click("button", "Hex");
  await shows("7b 22 69 64");
  expect(await page.locator("main img, main script").count()).toBe(0);
  await expectAccessible(page);
  await page.getByLabel("Filter").fill("absent");
  await click("button", "Filter");
  await shows("Messages that contain “absent”");

  await click("link", "Dead letters");
  await page.getByRole("button", { name: "Replay 1 message" }).waitFor();
  await page.locator("summary").click();
  await shows("the sink's explanation");
  await expectAccessible(page);
  sink.status = 200;
  await click("button", "Replay this message");
  await shows("Replayed 1 message.");
  await shows("No dead letters");
  expect(sink.accepted).toEqual([HOSTILE]);
  expect(problems).toEqual([]);
});

it("lists the letters in a route's own file, and asks before one could overwrite a newer record", async () => {
  const { page, produce, sink, click, shows, problems } = await openConsole("test-token", [], serveKeyed);
  sink.status = 422;
  produce('{"id":7}');
  await click("link", "orders");
  await shows("1 message saved in the dead letters");
  sink.status = 200;
  await click("link", "Dead letters");
  await page.locator("summary").click();

  await click("button", "Replay this message");
  await shows("1 message could overwrite a newer record");
  await expectAccessible(page);
  expect(sink.accepted).toEqual([]);

  await click("button", "Yes, overwrite");
  await shows("Replayed 1 message.");
  await shows("No dead letters");
  expect([sink.accepted, problems]).toEqual([['{"id":7}'], []]);
});

it("confirms a bulk action with its scope, and offers none while a search is not submitted", async () => {
  const { page, host, sink, click, shows, problems } = await openConsole();
  sink.status = 422;
  for (const payload of ["green tea", "green pea", "coffee"])
    await host.execute(operations.routeSend, { name: "orders", payload });
  sink.status = 200;
  await click("link", "orders");
  await click("link", "Dead letters");

  await page.getByRole("button", { name: "Replay 3 messages…" }).dblclick();
  await shows("Replay all 3 messages of orders to the target?");
  await page.getByLabel("Search dead letters").fill("green");
  await shows("Select Search to apply your text");
  expect(await page.getByRole("button", { name: /replay|discard/i }).count()).toBe(0);

  await click("button", "Search");
  await click("button", "Discard…");
  await shows("Discard all 2 messages of orders with the text “green” permanently?");
  await click("button", "Cancel");
  await click("button", "Replay 2 messages…");
  await expectAccessible(page);
  expect(sink.accepted).toEqual([]);
  await click("button", "Yes, replay");
  await shows("Replayed 2 messages.");
  expect(sink.accepted.toSorted()).toEqual(["green pea", "green tea"]);
  expect(problems).toEqual([]);
});

/** Records the horizontal extent of the time labels on each canvas, which are its only centered text. */
const RECORD_LABELS = `
  const context = CanvasRenderingContext2D.prototype;
  const { clearRect, fillText } = context;
  context.clearRect = function (...area) {
    this.canvas.labels = [];
    clearRect.apply(this, area);
  };
  context.fillText = function (text, x, y) {
    const half = this.measureText(text).width / 2;
    if (this.textAlign === "center") this.canvas.labels.push({ text, left: x - half, right: x + half });
    fillText.call(this, text, x, y);
  };`;

it("keeps the time labels apart at every width and time range", async () => {
  const { page, host } = await openConsole();
  const routes = await host.execute(operations.routesList, {});
  const sampleAt = (seconds: number) => ({ time_ms: Date.UTC(2026, 0, 1, 20, 0, 7 + seconds), routes: [] });
  await page.addInitScript(RECORD_LABELS);

  for (const seconds of [5, 185, 300, 7200, 300_000]) {
    const events = Object.entries({ history: [sampleAt(0)], status: { routes, sample: sampleAt(seconds) } });
    const body = events.map(([name, data]) => `event: ${name}\ndata: ${JSON.stringify(data)}\n\n`).join("");
    await page.route("**/events", (route) => route.fulfill({ contentType: "text/event-stream", body }));

    for (const width of [320, 600, 1280]) {
      await page.setViewportSize({ width, height: 640 });
      await page.reload();
      const charts = () =>
        page.evaluate<{ text: string; left: number; right: number }[][]>(
          "[...document.querySelectorAll('canvas')].map((canvas) => canvas.labels ?? [])",
        );
      await expect.poll(async () => (await charts()).filter((labels) => labels.length > 0)).toHaveLength(4);

      for (const labels of await charts()) {
        const crowded = labels.filter(({ right }, index) => right + 6 > (labels[index + 1]?.left ?? Infinity));
        expect(crowded, `${seconds} s at ${width} px`).toEqual([]);
        expect(new Set(labels.map(({ text }) => text)).size).toBe(labels.length);
      }
    }
  }
});

it("filters the routes by name, endpoint and health", async () => {
  const { page, shows } = await openConsole();
  for (const [text, count] of Object.entries({ RDER: 1, kafka: 0, http: 1, paused: 0, healthy: 1 })) {
    await page.getByLabel("Filter routes").fill(text);
    await shows(`${count} of 1 route`);
    expect(await page.getByRole("link", { name: "orders" }).count(), text).toBe(count);
  }
});

it("shows the configuration as written, and validates and keeps a draft", async () => {
  const { page, cwd, click, shows, problems } = await openConsole();
  await click("link", "Configuration");
  await shows("Valid: 1 route");
  const editor = page.getByLabel("Configuration in YAML");
  const written = readFileSync(join(cwd, "mqb.yaml"), "utf8");
  expect(await editor.inputValue()).toBe(written);
  await editor.fill(`${written}# edited\n`);
  await shows(/^Draft$/);
  await shows("Valid: 1 route");
  expect(await page.getByText(/plain text|Do not replace/).count()).toBe(0);
  await editor.fill((await editor.inputValue()).replace("reconnect_interval_ms", "reconect_interval_ms"));
  await shows('did you mean "reconnect_interval_ms"');
  await click("link", "Routes");
  await click("link", "Configuration");
  await click("button", "Line 4");
  await expectAccessible(page);

  writeFileSync(join(cwd, "mqb.yaml"), written.replace("${SINK_PASSWORD}", "literal-password"));
  await click("button", "Discard draft");
  await page.reload();
  await shows("Do not replace the file with this text.");
  expect(await editor.inputValue()).toContain("//user:***@");
  expect(problems).toEqual([]);
});

it("disables every change for the read-only token, and explains why", async () => {
  const { page, click, shows } = await openConsole("read-token");
  const isDisabled = (name: string) => page.getByRole("button", { name, exact: true }).isDisabled();
  await shows("You logged in with the read-only token");
  await click("link", "orders");
  await click("link", "Send a message");
  expect([await isDisabled("Pause"), await isDisabled("Send")]).toEqual([true, true]);
  await click("link", "Configuration");
  await shows("Valid: 1 route");
  expect(await isDisabled("Reload from file")).toBe(true);
});

it("lists the replicas, and shows and controls the selected one", async () => {
  const other = await serve("http://127.0.0.1:1", { token: "test-token" });
  const address = new URL(other.url).host;
  const { page, host, click, shows, problems } = await openConsole("test-token", [address, "127.0.0.1:1"]);
  const replicas = page.getByRole("region", { name: "Replicas" });
  await replicas.getByRole("row", { name: /127\.0\.0\.1:1 Unreachable/ }).waitFor();
  await replicas.getByRole("row", { name: /orders Healthy/ }).waitFor();

  await click("link", address);
  await shows(`This is the replica ${address}`);
  await click("link", "orders");
  await click("button", "Pause");
  await shows(/^Paused$/);

  expect(await other.host.execute(operations.routesList, {})).toMatchObject([{ paused: true }]);
  expect(await host.execute(operations.routesList, {})).toMatchObject([{ paused: false }]);
  expect(problems).toEqual([]);
});
