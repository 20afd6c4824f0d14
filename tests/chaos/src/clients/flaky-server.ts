import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { type Address, type Random, randomFrom } from "@mqb/testkit";
import type { SinkClient } from "../pairs/pair.ts";

/** Failure modes and their frequency. */
const FAILURE_MODES = [
  ["throttle", 0.02],
  ["server error", 0.02],
  ["reset before storing", 0.005],
  ["reset after storing", 0.005],
  ["hang after storing", 0.001],
] as const;

type FailureMode = (typeof FAILURE_MODES)[number][0];

/**
 * An HTTP server that stores requests and intermittently responds with 429 or 500, resets the connection, or hangs. A
 * reset or hang can also follow a successful store.
 */
export class FlakyServer {
  /** Rows stored without a response. */
  unacknowledged = 0;
  private readonly rows: string[] = [];
  private readonly random: Random;
  private readonly server: Server;

  private constructor(seed: number) {
    this.random = randomFrom(seed);
    this.server = createServer((request, response) => void this.handle(request, response));
  }

  static async listen(seed: number): Promise<FlakyServer> {
    const flaky = new FlakyServer(seed);
    flaky.server.listen(0, "127.0.0.1");
    await once(flaky.server, "listening");
    return flaky;
  }

  get address(): Address {
    return { host: "127.0.0.1", port: (this.server.address() as AddressInfo).port };
  }

  readonly sink: SinkClient = {
    progress: async () => this.rows.length,
    readAll: async () => this.rows,
  };

  async close(): Promise<void> {
    this.server.closeAllConnections();
    this.server.close();
  }

  private async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const chunks: Buffer[] = [];
    try {
      for await (const chunk of request as AsyncIterable<Buffer>) chunks.push(chunk);
    } catch {
      // The client disconnected during the request.
      return;
    }
    const mode = this.pickFailureMode();
    if (mode === "reset before storing") return request.socket.resetAndDestroy() as unknown as undefined;
    if (mode === "throttle" || mode === "server error") {
      response.writeHead(mode === "throttle" ? 429 : 500).end();
      return;
    }
    this.rows.push(Buffer.concat(chunks).toString());
    if (mode === undefined) {
      response.on("close", () => {
        if (!response.writableFinished) this.unacknowledged++;
      });
      response.writeHead(200).end();
      return;
    }
    this.unacknowledged++;
    if (mode === "reset after storing") request.socket.resetAndDestroy();
  }

  private pickFailureMode(): FailureMode | undefined {
    let roll = this.random();
    for (const [mode, probability] of FAILURE_MODES) {
      if (roll < probability) return mode;
      roll -= probability;
    }
    return undefined;
  }
}
