import type { OpenContext } from "@mqb/core/plugin";
import { errors } from "@mqb/sdk";
import { type Address, formatAddress } from "../address.ts";
import { MAX_WAITING_REQUESTS, shutdownOf } from "../handover.ts";
import type { TlsMaterial } from "../material.ts";
import { MemoryBudget } from "../memory-budget.ts";
import type { MountMatch, Mounts } from "./mounts.ts";
import type { Mount, MountHandle, Request, Response, UpgradeHandler } from "./protocol.ts";
import { isDisconnected, respondEarly } from "./respond.ts";
import { HttpServer, type ServerSettings } from "./server.ts";

type Context = Pick<OpenContext, "clock"> & Partial<Pick<OpenContext, "local">>;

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
  /** Dispatches the requests again that wait for the next route of their path. Their bodies are not read. */
  private readonly waiting: (() => void)[] = [];
  private readonly shutdown: { readonly hasBegun: boolean };
  private isClosed = false;

  private constructor(settings: ListenerSettings, route: string, context: Context) {
    this.settings = settings;
    this.route = route;
    this.budget = new MemoryBudget(context.clock);
    this.mounts = settings.mounts;
    this.shutdown = shutdownOf(context);
    this.server = new HttpServer(settings, context.clock, {
      request: this.dispatch,
      upgrade: this.upgrade,
      failed: (error) => {
        for (const watch of this.watchers) watch(error);
      },
    });
  }

  /** Resolves once the server accepts connections. Rejects if the address cannot be bound. */
  static async open(settings: ListenerSettings, route: string, context: Context): Promise<Listener> {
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
    // The caller is not ready for requests before this method returns.
    queueMicrotask(() => this.dispatchWaiting());
    const remove = (): void => {
      this.watchers.delete(failed);
      this.mounts.remove(mount);
    };
    const hold = (successor: Promise<void>): void => {
      const endHold = this.mounts.claim(mount, "holds");
      remove();
      void successor.then(() => {
        endHold();
        this.dispatchWaiting();
      });
    };
    return { hold, remove };
  }

  /** The port that was actually bound. */
  get port(): number {
    return this.server.port;
  }

  /** Uses other certificates for new connections. */
  renew(tls: TlsMaterial): void {
    this.server.renew(tls);
  }

  close(): Promise<void> {
    this.isClosed = true;
    this.dispatchWaiting();
    return this.server.close();
  }

  private mustWait(found: MountMatch): boolean {
    const isHeld = found !== undefined && "holds" in found && found.holds > 0 && !found.mount;
    return isHeld && !this.isClosed && this.waiting.length < MAX_WAITING_REQUESTS;
  }

  private dispatchWaiting(): void {
    for (const dispatch of this.waiting.splice(0)) dispatch();
  }

  private readonly upgrade: UpgradeHandler = (request, socket, head) => {
    const found = this.mounts.find(request.method ?? "GET", pathOf(request.url ?? "/"));
    if (found && "mount" in found && found.mount?.upgrade) found.mount.upgrade(request, socket, head);
    else if (this.mustWait(found)) this.waiting.push(() => socket.destroyed || this.upgrade(request, socket, head));
    else this.server.declineUpgrade(request, socket, head);
  };

  private readonly dispatch = (
    request: Request,
    response: Response,
    expectsContinue: boolean,
    hasWaited = false,
  ): void => {
    const { method = "GET" } = request;
    const found = this.mounts.find(method, pathOf(request.url ?? "/"));
    if (found && "mount" in found && found.mount) {
      found.mount.request(request, response, expectsContinue);
      return;
    }
    if (this.mustWait(found)) {
      this.waiting.push(() => isDisconnected(response) || this.dispatch(request, response, expectsContinue, true));
      return;
    }
    if (hasWaited || this.shutdown.hasBegun || (found && "mount" in found))
      respondEarly(request, response, 503, "The route is not running", { "retry-after": "1" });
    else if (found)
      respondEarly(request, response, 405, `Method ${method} not allowed`, { allow: found.allow.join(", ") });
    else respondEarly(request, response, 404, "No HTTP consumer registered for this path");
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
