import { lookup } from "node:dns/promises";
import { describeError } from "@mqb/core/plugin";
import { type Address, formatAddress } from "@mqb/net";
import type { Context } from "hono";
import { type AccessEnv, reject } from "./access.ts";
import { adminErrors } from "./errors.ts";

const FORWARDED_HEADERS = ["authorization", "content-type"];

/** The consoles of the other processes of a deployment, found through DNS at every request. */
export class Replicas {
  private readonly names: readonly Address[];

  constructor(names: readonly Address[]) {
    this.names = names;
  }

  /**
   * Returns every `ip:port` that the names resolve to, sorted.
   * @throws If a name cannot be resolved.
   */
  async list(): Promise<string[]> {
    const resolved = await Promise.all(this.names.map(resolve));
    return [...new Set(resolved.flat())].sort();
  }

  /**
   * Forwards a request with the caller's own token, so the replica decides what the caller may do. The address must be
   * in `list`, or a caller could reach any host through this process.
   */
  async forward(c: Context<AccessEnv>, address: string, body: string): Promise<Response> {
    const fail = (status: 404 | 502, reason: string) => reject(c, status, adminErrors.REPLICA({ address, reason }));
    if (!(await this.list()).includes(address)) return fail(404, "it is not one of the replicas");
    c.set("replica", address);

    const { method, headers, signal, url } = c.req.raw;
    try {
      const response = await fetch(`http://${address}${new URL(url).pathname}`, {
        method,
        headers: [...headers].filter(([name]) => FORWARDED_HEADERS.includes(name)),
        body: body === "" ? null : body,
        redirect: "error",
        signal,
      });
      const isStream = response.headers.get("content-type")?.startsWith("text/event-stream");
      const type = isStream ? "text/event-stream" : "application/json";
      return new Response(response.body, { status: response.status, headers: { "content-type": type } });
    } catch (error) {
      return fail(502, describeError(error));
    }
  }
}

async function resolve({ host, port }: Address): Promise<string[]> {
  const found = await lookup(host, { all: true }).catch((error: unknown) => {
    throw adminErrors.REPLICA({ address: formatAddress({ host, port }), reason: describeError(error) });
  });
  return found.map(({ address }) => formatAddress({ host: address, port }));
}
