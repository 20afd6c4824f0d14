import { once } from "node:events";
import { connect as connectH2 } from "node:http2";
import { systemClock } from "@mqb/core/plugin";
import { expect, it } from "vitest";
import { HttpServer } from "../src/http-listener/server.ts";

const KEEP_ALIVE_MS = 3_600_000;

it("closes an idle HTTP/2 session even if its timeout first fired during a stream", async () => {
  const settings = { tls: undefined, protocol: "http2_only", headTimeoutMs: 1000, reusePort: false } as const;
  let timedOut = false;
  let configuredMs: unknown;
  const server = new HttpServer({ ...settings, keepAliveMs: KEEP_ALIVE_MS }, systemClock, {
    request(_, response) {
      if (!("stream" in response)) return;
      // The timeout is shortened twice: during the stream, and after it.
      const session = response.stream.session!;
      configuredMs = Reflect.get(session, "timeout");
      session.once("timeout", () => {
        timedOut = !session.destroyed;
        session.setTimeout(KEEP_ALIVE_MS);
        response.stream.once("close", () => session.setTimeout(1));
        response.end();
      });
      session.setTimeout(1);
    },
    failed: () => {},
    upgrade: () => {},
  });
  await server.listen({ host: "127.0.0.1", port: 0 });
  const session = connectH2(`http://127.0.0.1:${server.port}`);
  const closed = once(session, "close");
  session.request().resume();
  await closed;
  expect({ timedOut, configuredMs }).toEqual({ timedOut: true, configuredMs: KEEP_ALIVE_MS });
  await server.close();
});
