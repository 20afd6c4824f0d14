import { expect, it } from "vitest";
import { expectAccessible, openConsole } from "./browser.ts";

const HOSTILE = '{"id":9223372036854775807,"note":"<img src=x onerror=alert(1)><script>alert(2)</script>"}';

it("shows a hostile payload exactly in the tap and as a dead letter, and replays it", async () => {
  const { page, rows, sink, click, shows } = await openConsole();
  sink.status = 422;
  await click("link", "orders");
  await click("link", "Send a message");
  await page.getByLabel("Payload").fill(HOSTILE);
  await expectAccessible(page);
  await click("button", "Send");
  await shows("Dead-lettered: the message was not delivered.");

  await click("link", "Live messages");
  await rows.press("Enter");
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
  await rows.click();
  await shows("the sink's explanation");
  await expectAccessible(page);
  sink.status = 200;
  await click("button", "Replay this message");
  await shows("Replayed 1 message.");
  await shows("No dead letters");
  expect(sink.accepted).toEqual([HOSTILE]);
});

it("sends one message for a double click, and one for a held Enter key", async () => {
  const { page, sink, button, click, shows } = await openConsole();
  await click("link", "orders");
  await click("link", "Send a message");

  await page.getByLabel("Payload").fill("clicked");
  // The pause lets the first request end before the second click.
  await button("Send").dblclick({ delay: 200 });
  await shows("Delivered");

  await page.getByLabel("Payload").fill("held");
  await button("Send").focus();
  for (let repeat = 0; repeat < 5; repeat++) {
    await page.keyboard.down("Enter");
    await expect.poll(() => sink.accepted).toContain("held");
    await button("Send").waitFor();
  }
  await page.keyboard.up("Enter");
  await shows("Delivered");
  expect(sink.accepted).toEqual(["clicked", "held"]);
});

it("keeps sampling, its filter and the form while another tab is shown", async () => {
  const { page, rows, click, shows } = await openConsole();
  await click("link", "orders");
  await click("link", "Live messages");
  await page.getByLabel("Filter").fill(" tea ");
  await click("button", "Filter");
  await click("link", "Send a message");
  await page.getByLabel("Payload").fill("green tea");

  // Four idle polls of five seconds outlast a tap that is not polled.
  for (let poll = 0; poll < 4; poll++) await page.waitForResponse("**/route_tap");
  await click("button", "Send");
  await shows("Delivered");
  await click("link", "Live messages");

  await rows.filter({ hasText: "green tea" }).waitFor();
  expect(await page.getByLabel("Filter").inputValue()).toBe(" tea ");
  await click("link", "Send a message");
  expect(await page.getByLabel("Payload").inputValue()).toBe("green tea");
});
