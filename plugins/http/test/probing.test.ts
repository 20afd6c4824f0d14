import { type Clock, type Side, systemClock } from "@mqb/core/plugin";
import { fakeContext, freePort } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { httpSchema } from "../src/config.ts";
import { type HttpOptions, http } from "../src/index.ts";
import { stub, stubServer } from "./support.ts";

function probe(side: Side, options: HttpOptions) {
  return http.commands!.probe!(httpSchema.parse(options), fakeContext<Clock>({ side, path: side, clock: systemClock }));
}

describe("a probe", () => {
  it("of a server sends OPTIONS and reports the server's time", async () => {
    const methods: string[] = [];
    await using server = await stubServer((request, _, response) => {
      methods.push(request.method!);
      response.writeHead(404, { date: "Wed, 01 Jan 2025 00:00:00 GMT" }).end();
    });
    const [result] = await probe("output", { url: `${server.url}/x` });
    expect(result).toMatchObject({ check: "reachable", ok: true, identity: `http ${server.url}/x` });
    expect(result!.serverTime).toBe(Date.UTC(2025, 0, 1));
    expect(methods).toEqual(["OPTIONS"]);
  });

  it("reports rejected credentials and an unreachable server", async () => {
    await using server = await stubServer((_, __, response) => response.writeHead(401).end());
    const results = await probe("output", { url: server.url, basic_auth: ["u", "hunter2"] });
    expect(results.map(({ check, ok }) => [check, ok])).toEqual([
      ["reachable", true],
      ["credentials", false],
    ]);
    expect(JSON.stringify(results)).not.toContain("hunter2");
    const closedUrl = `http://127.0.0.1:${await freePort()}`;
    expect((await probe("output", { url: closedUrl }))[0]).toMatchObject({ check: "reachable", ok: false });
  });

  it("of a listener reports whether the address is free", async () => {
    await using server = await stub(() => {});
    expect((await probe("input", { url: `127.0.0.1:${server.port}` }))[0]).toMatchObject({
      ok: false,
      hint: expect.stringContaining("already running"),
    });
    expect((await probe("input", { url: "127.0.0.1:0" }))[0]).toMatchObject({ ok: true });
    const tls = { required: true, cert_file: "/nowhere.pem", key_file: "/nowhere.key" };
    expect((await probe("input", { url: "127.0.0.1:0", tls }))[0]).toMatchObject({ check: "certificate", ok: false });
  });
});
