import { operations } from "@mqb/host";
import { expect, it } from "vitest";
import { serveRoutes } from "../support.ts";
import { expectFits, openConsole, openPage, startSink } from "./browser.ts";

it("fits every page on a phone, a tablet and a desktop, with a long route name", async () => {
  const name = "orders_from_the_european_warehouses_to_the_billing_service_of_the_head_office";
  const [rejecting, failing] = [await startSink(422), await startSink(503)];
  const from = "in.txt?format=raw";
  const { url, produce } = await serveRoutes({
    [name]: { from, steps: [{ filter: "id >= 0" }], to: rejecting.url, dead_letter: "dead.jsonl" },
    webhooks: { from, to: failing.url },
    archive: { from, to: "out.jsonl" },
  });
  const { page, rows, click, shows } = await openPage(url);
  for (let id = 0; id < 12; id++) produce(JSON.stringify({ id, note: "a long word ".repeat(20) }));
  await shows("2 with a problem");
  await expectFits(page, "routes");
  await click("link", name);
  await shows("Guarantee");
  await expectFits(page, "overview");

  await click("link", "Send a message");
  await page.getByLabel("Payload").fill('{"id":12}');
  await click("button", "Send");
  await shows("Dead-lettered");
  await expectFits(page, "send");
  await click("link", "Live messages");
  await rows.first().click();
  await expectFits(page, "tap");

  await click("link", "Dead letters");
  await rows.first().click();
  await click("button", "Replay this message");
  await shows("failed again");
  await expectFits(page, "dead-letters");
  await click("button", "Discard all 13 messages…");
  await expectFits(page, "dialog");
  await click("button", "Cancel");

  await click("link", "Configuration");
  await shows("Valid: 3 routes");
  await expectFits(page, "configuration");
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
