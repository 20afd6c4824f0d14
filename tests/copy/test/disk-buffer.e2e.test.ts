import { readFileSync } from "node:fs";
import { freePort, httpStub } from "@mqb/testkit";
import { expect, it } from "vitest";
import { createShell, ROOT, recipe } from "./shell.ts";

const command = recipe("routes/disk-buffer");
const PAGE = readFileSync(`${ROOT}/docs/routes/disk-buffer.md`, "utf8");
const [, CONFIG = ""] = /```yaml\n(.*?)```/s.exec(PAGE) ?? [];
const [COUNT_BACKLOG = ""] = /^find .*/m.exec(PAGE) ?? [];

it("accepts readings during an outage, and delivers them after a crash", async () => {
  await using unavailable = await httpStub(() => ({ status: 503 }));
  await using recovered = await httpStub(() => ({ status: 200 }));
  const port = await freePort();
  const { dir, start, run } = await createShell();
  const backlog = async () => (await run(COUNT_BACKLOG)).stdout.trim();

  async function startWith(target: string) {
    await dir.write("mqb.yaml", CONFIG.replace(":8080", `:${port}`).replace("https://ingest.example.com", target));
    const mqb = start(command("mqb run"));
    await mqb.line(/Started 2 of 2 /);
    return mqb;
  }

  const first = await startWith(unavailable.url);
  const readings = ['{"temp":20}', '{"temp":21}'];
  for (const body of readings) {
    const response = await fetch(`http://127.0.0.1:${port}/readings`, { method: "POST", body });
    await response.text();
    expect(response.status).toBe(202);
  }
  await expect.poll(() => unavailable.requests.length).toBeGreaterThan(readings.length);
  await first.kill("SIGKILL");
  expect(await backlog()).toBe("2");

  await startWith(recovered.url);
  await expect.poll(backlog).toBe("0");
  expect(recovered.requests.map(({ text }) => text).toSorted()).toEqual(readings);
});
