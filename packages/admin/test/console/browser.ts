import { join } from "node:path";
import { operations } from "@mqb/host";
import { httpStub } from "@mqb/testkit";
import axe from "axe-core";
import { chromium, type Page } from "playwright-core";
import { expect, onTestFinished } from "vitest";
import { serve } from "../support.ts";

const TIMEOUT_MS = 90_000;

/** Opens a URL in Chromium until the test ends. The test fails if the page throws or violates its security policy. */
export async function openPage(url: string, password = "test-token") {
  const browser = await chromium.connectOverCDP(process.env["MQB_TEST_CHROMIUM_URL"]!, { timeout: TIMEOUT_MS });
  const page = await browser.newPage({ httpCredentials: { username: "any", password } });
  page.setDefaultTimeout(TIMEOUT_MS);
  const problems: string[] = [];
  page.on("pageerror", (error) => problems.push(error.message));
  page.on("dialog", (dialog) => problems.push(`dialog: ${dialog.message()}`));
  page.on("console", (message) => /Content Security|Trusted/.test(message.text()) && problems.push(message.text()));
  onTestFinished(async () => {
    await browser.close();
    expect(problems).toEqual([]);
  });
  await page.goto(url);

  const visibleText = (text: string | RegExp) => page.getByText(text).filter({ visible: true });
  return {
    page,
    visibleText,
    shows: (text: string | RegExp) => visibleText(text).first().waitFor(),
    button: (name: string | RegExp) => page.getByRole("button", { name, exact: true }),
    click: (role: "link" | "button", name: string | RegExp) => page.getByRole(role, { name, exact: true }).click(),
    /** The collapsed messages of the current tab. */
    rows: page.locator("summary").filter({ visible: true }),
    focused: () =>
      page.evaluate<string>("document.activeElement === document.body ? '' : document.activeElement.textContent"),
  };
}

/** An HTTP target that responds with `status`, and records the bodies that it accepts. */
export async function startSink(status = 200) {
  const state = { status, accepted: [] as string[] };
  const stub = await httpStub(({ text }) => {
    if (state.status === 200) state.accepted.push(text);
    return { status: state.status, body: "the sink's explanation" };
  });
  onTestFinished(async () => await stub[Symbol.asyncDispose]());
  return Object.assign(state, { url: stub.url, requests: stub.requests });
}

/** Opens the console of the route `orders`, which delivers to `sink`. */
export async function openConsole({ password = "test-token", replicas = [] as string[], start = serve } = {}) {
  const sink = await startSink();
  const served = await start(sink.url, { token: "test-token", readToken: "read-token", replicas });
  const deadLetter = async (...payloads: string[]): Promise<void> => {
    sink.status = 422;
    for (const payload of payloads) await served.host.execute(operations.routeSend, { name: "orders", payload });
    sink.status = 200;
  };
  return { ...served, sink, deadLetter, ...(await openPage(served.url, password)) };
}

export async function expectAccessible(page: Page): Promise<void> {
  await page.evaluate(axe.source);
  for (const theme of ["dark", "light"]) {
    const { violations } = await page.evaluate<axe.AxeResults>(
      `document.documentElement.dataset.theme = "${theme}"; axe.run({ preload: false, resultTypes: ["violations"] })`,
    );
    const serious = violations.filter(({ impact }) => impact === "serious" || impact === "critical");
    expect(serious.flatMap(({ id, nodes }) => nodes.map(({ html }) => `${theme} ${id}: ${html}`))).toEqual([]);
  }
}

/** Lists the page, cards and tabs that are wider than their space. The editor and previews of messages may be. */
const OVERFLOWING = `[...document.querySelectorAll("html, .card, .tabs a, dialog")]
  .filter((element) => element.scrollWidth > element.clientWidth + 1 && element.clientWidth > 0)
  .map((element) => element.className || element.tagName)`;

/** Checks that nothing is cut off on a phone, a tablet and a desktop. With MQB_SCREENSHOTS, saves the page in that directory. */
export async function expectFits(page: Page, name: string): Promise<void> {
  const folder = process.env["MQB_SCREENSHOTS"];
  for (const width of [360, 768, 1280]) {
    await page.setViewportSize({ width, height: 720 });
    await expect.poll(() => page.evaluate(OVERFLOWING), { message: `${name} at ${width} px` }).toEqual([]);
    if (!folder) continue;

    // A full-page screenshot would be cut by the width of the scroll bar.
    await page.setViewportSize({ width, height: await page.evaluate<number>("document.body.scrollHeight + 1") });
    await page.screenshot({ path: join(folder, `${name}-${width}.png`) });
  }
}
