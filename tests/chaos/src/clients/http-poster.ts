import { Agent, request } from "node:http";
import { setTimeout as wait } from "node:timers/promises";
import type { Address } from "@mqb/testkit";
import type { SourceClient } from "../pairs/pair.ts";

const CONCURRENCY = 16;
const RESPONSE_TIMEOUT_MS = 5000;
const RETRY_DELAY_MS = 20;

/** Posts each row until it receives a success response. */
export class HttpPoster {
  /** Attempts with an unknown outcome. */
  indeterminate = 0;
  private readonly target: Address;
  private readonly agent = new Agent({ keepAlive: true, maxSockets: CONCURRENCY });
  private readonly rows: string[] = [];
  private working = 0;
  private closed = false;

  constructor(target: Address) {
    this.target = target;
  }

  readonly source: SourceClient = {
    append: async (rows) => {
      this.rows.push(...rows);
      while (this.working < CONCURRENCY) {
        this.working++;
        void this.work();
      }
    },
    isEmpty: async () => this.rows.length === 0 && this.working === 0,
  };

  close(): void {
    this.closed = true;
    this.agent.destroy();
  }

  private async work(): Promise<void> {
    for (let row = this.rows.shift(); row !== undefined; row = this.rows.shift()) {
      while (!this.closed && !(await this.post(row))) await wait(RETRY_DELAY_MS);
    }
    this.working--;
  }

  private post(row: string): Promise<boolean> {
    return new Promise((resolve) => {
      let sent = false;
      const failed = (): void => {
        if (sent) this.indeterminate++;
        resolve(false);
      };
      const call = request(
        { ...this.target, method: "POST", path: "/rows", agent: this.agent, timeout: RESPONSE_TIMEOUT_MS },
        (response) => {
          response.resume();
          response.on("error", failed);
          response.on("end", () => {
            const { statusCode = 0 } = response;
            if (statusCode >= 200 && statusCode < 300) resolve(true);
            else failed();
          });
        },
      );
      call.on("socket", (socket) => {
        if (!socket.connecting) sent = true;
        else socket.once("connect", () => (sent = true));
      });
      call.on("timeout", () => call.destroy(new Error("response timeout")));
      call.on("error", failed);
      call.end(row);
    });
  }
}
