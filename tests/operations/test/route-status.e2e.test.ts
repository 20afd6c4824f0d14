import { execFile } from "node:child_process";
import { once } from "node:events";
import { appendFile } from "node:fs/promises";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { runProcess, TempDir } from "@mqb/testkit";
import { expect, it } from "vitest";

const MQB = fileURLToPath(new URL("../../../mqb", import.meta.url));

it("top, status and the metrics agree on routes that deliver nothing, and the probes pass", async () => {
  // The first segment of the path is the status of the response.
  await using server = createServer((request, response) => {
    request.resume();
    response.writeHead(Number(request.url!.split("/")[1]), { connection: "close" }).end("{}");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const api = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;

  await using folder = await TempDir.create();
  await folder.write("in.jsonl", '{"id":1}\n{"id":2}\n{"id":3}\n');
  await folder.write("bad.jsonl", "not JSON\n");
  await folder.write("one.jsonl", '{"id":1}\n');
  await folder.write("turns.jsonl", '{"id":1}\n'.repeat(100));
  const lookup = { from: `${api}/503/\${payload:id}`, into: "user" };
  const routes = {
    accepted: { from: "in.jsonl", to: `${api}/200` },
    rejected: { from: "in.jsonl", to: `${api}/400`, dead_letter: "dead.jsonl" },
    filtered: { from: "in.jsonl", steps: [{ filter: "id > 3" }], to: "filtered.jsonl" },
    missing: { from: "later.jsonl", to: "copied.jsonl" },
    no_folder: { from: "nowhere/*.jsonl", to: "none.jsonl" },
    no_match: { from: "*.csv", to: "empty.jsonl" },
    enriched: { from: "in.jsonl", steps: [{ lookup }], to: "enriched.jsonl" },
    turned: { from: "turns.jsonl", steps: [{ filter: "id > 3" }], to: "rare.jsonl", dead_letter: "turned.jsonl" },
    postponed: { from: "one.jsonl", to: `${api}/500`, retry: ["1h"] },
    scheduled: { from: "in.jsonl", to: `${api}/400`, dead_letter: "late.jsonl", schedule: "* * * * * *" },
    invalid: { from: "bad.jsonl", steps: [{ filter: "id > 3" }], to: "valid.jsonl" },
  };
  await folder.write("mqb.json", JSON.stringify({ routes }));

  const env = { ...process.env, XDG_RUNTIME_DIR: folder.path };
  const args = ["run", "-c", "mqb.json", "--metrics-addr", "127.0.0.1:0"];
  await using run = runProcess({ command: MQB, args, cwd: folder.path, env });
  const [url] = /http:\S+(?=\/metrics)/.exec(await run.line(/metrics at http/))!;
  const metrics = async () => await (await fetch(`${url}/metrics`)).text();
  const mqb = async (...words: string[]) => (await promisify(execFile)(MQB, words, { env })).stdout;
  const attention = async () =>
    Object.fromEntries(
      Array.from((await metrics()).matchAll(/^mqb_route_attention{route="(\w+)",reason="(\w+)"} 1$/gm), (match) =>
        match.slice(1),
      ),
    );

  // A long history of filtered messages must not hide that all later ones fail.
  await expect.poll(metrics).toContain('mqb_route_messages_total{route="turned",outcome="filtered"} 100\n');
  await appendFile(`${folder.path}/turns.jsonl`, "not JSON\n".repeat(3));
  await expect.poll(metrics).toContain('mqb_route_messages_total{route="postponed",outcome="postponed"} 1\n');

  const expected = {
    turned: "rejecting",
    scheduled: "rejecting",
    rejected: "rejecting",
    missing: "source_missing",
    no_folder: "source_missing",
    enriched: "waiting",
  };
  await expect.poll(attention).toEqual(expected);
  await expect.poll(metrics).toContain('mqb_route_messages_total{route="accepted",outcome="delivered"} 3\n');
  await expect.poll(metrics).toContain('mqb_route_up{route="invalid"} 0\n');
  for (const probe of ["live", "ready"]) expect((await fetch(`${url}/${probe}`)).status).toBe(200);
  expect(await (await fetch(`${url}/health`)).text()).toMatch(/^enriched: unhealthy.*\ninvalid: failed.*\n$/);

  const [top] = JSON.parse(await mqb("top", "--json", "--interval", "0.1"));
  const byName = Object.fromEntries(top.routes.map((route: { name: string }) => [route.name, route]));
  for (const name of Object.keys(routes))
    expect(byName[name].attention?.reason).toBe(expected[name as keyof typeof expected]);
  expect(byName["accepted"].messages).toMatchObject({ delivered: 3 });
  expect(byName["accepted"].messages).not.toHaveProperty("replied");
  for (const [name, step] of Object.entries({ enriched: "lookup", invalid: "filter" })) {
    const location = { step: "input", middleware: `steps[0].${step}` };
    expect(byName[name]).toMatchObject({ failure: location, recent_errors: [location] });
  }

  const shown = /missing .* attention .*missing \[\d+\]: The source does not exist yet\./s;
  expect(await mqb("top", "--interval", "0.1")).toMatch(shown);
  await expect.poll(() => mqb("status", "--no-watch")).toMatch(shown);

  await folder.write("later.jsonl", '{"id":1}\n');
  await expect.poll(attention).not.toHaveProperty("missing");
});
