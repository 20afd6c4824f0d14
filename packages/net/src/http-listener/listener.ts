import type { Clock } from "@mqb/core/plugin";
import { errors } from "@mqb/sdk";
import { type Address, formatAddress } from "../address.ts";
import { MemoryBudget } from "../memory-budget.ts";
import type { Mounts } from "./mounts.ts";
import type { Mount, MountHandle, Request, Response, UpgradeHandler } from "./protocol.ts";
import { respondEarly } from "./respond.ts";
import { HttpServer, type ServerSettings } from "./server.ts";

export interface ListenerSettings extends ServerSettings {
  readonly address: Address;
  /** Outlives the listener, so that routes can reserve a path while nothing listens. */
  readonly mounts: Mounts;
  /** Settings that must be equal in all routes that share the listener, by field name. */
  readonly sharedSettings: Readonly<Record<string, unknown>>;
}

/** One server at one address and the routes that share it. */
export class Listener {
  readonly settings: ListenerSettings;
  /** The route that opened the listener. */
  readonly route: string;
  /** Shared by the requests and messages of all routes. */
  readonly budget: MemoryBudget;
  private readonly mounts: Mounts;
  private readonly server: HttpServer;
  private readonly watchers = new Set<(error: unknown) => void>();

  private constructor(settings: ListenerSettings, route: string, context: { clock: Clock }) {
    this.settings = settings;
    this.route = route;
    this.budget = new MemoryBudget(context.clock);
    this.mounts = settings.mounts;
    this.server = new HttpServer(settings, context.clock, {
      request: this.dispatch,
      upgrade: this.upgrade,
      failed: (error) => {
        for (const watch of this.watchers) watch(error);
      },
    });
  }

  /** Resolves once the server accepts connections. Rejects if the address cannot be bound. */
  static async open(settings: ListenerSettings, route: string, context: { readonly clock: Clock }): Promise<Listener> {
    const listener = new Listener(settings, route, context);
    await listener.server.listen(settings.address);
    return listener;
  }

  /** `host:port`, with the port that was actually bound. */
  get address(): string {
    const { host } = this.settings.address;
    return formatAddress({ host, port: this.server.port });
  }

  /**
   * Registers a handler; `failed` is called if the server fails. Throws a `config` error if path and method are in
   * use.
   */
  mount(mount: Mount, failed: (error: unknown) => void): MountHandle {
    const existing = this.mounts.add(mount);
    if (existing) {
      const { path = "any path", method = "any method" } = mount;
      const reason = `the routes "${existing.route}" and "${mount.route}" both handle ${method} ${path}`;
      throw errors.INVALID_CONFIG({ target: this.address, reason }, { hint: "change one of: url, path, method" });
    }
    this.watchers.add(failed);
    if (mount.upgrade) this.server.enableUpgrades();
    let removePlaceholder: (() => void) | undefined;
    const suspend = (): void => {
      this.watchers.delete(failed);
      removePlaceholder ??= this.mounts.remove(mount);
    };
    const remove = (): void => {
      suspend();
      removePlaceholder?.();
    };
    return { suspend, remove };
  }

  close(): Promise<void> {
    return this.server.close();
  }

  private readonly upgrade: UpgradeHandler = (request, socket, head) => {
    const found = this.mounts.find(request.method ?? "GET", pathOf(request.url ?? "/"));
    if (found && "mount" in found && found.mount.upgrade) found.mount.upgrade(request, socket, head);
    else this.server.declineUpgrade(request, socket, head);
  };

  private readonly dispatch = (request: Request, response: Response, expectsContinue: boolean): void => {
    const { method = "GET" } = request;
    const found = this.mounts.find(method, pathOf(request.url ?? "/"));
    if (found && "mount" in found) {
      found.mount.request(request, response, expectsContinue);
      return;
    }
    if (!found) respondEarly(request, response, 404, "No HTTP consumer registered for this path");
    else if ("allow" in found) {
      respondEarly(request, response, 405, `Method ${method} not allowed`, { allow: found.allow.join(", ") });
    } else {
      respondEarly(request, response, 503, "The route is not running", { "retry-after": "1" });
    }
  };
}

/** Extracts the path from a request target in origin or absolute form. */
export function pathOf(target: string): string {
  let start = 0;
  if (!target.startsWith("/")) {
    const scheme = /^[a-z][a-z0-9+.-]*:\/\/[^/?#]*/i.exec(target);
    if (!scheme) return target;
    start = scheme[0].length;
  }
  const query = target.indexOf("?", start);
  const path = query < 0 ? target.slice(start) : target.slice(start, query);
  return path === "" ? "/" : path;
}
