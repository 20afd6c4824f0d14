import { Codings } from "@mqb/codecs/content-encoding";
import { holdPort } from "@mqb/net/unstable";
import { openListener, reserveMount } from "@mqb/net/http-listener";
import { type Consumer, type OpenContext, sessionKey } from "@mqb/sdk";
import { settleBuffered } from "@mqb/sdk/unstable";
import { checkStreamable } from "../check.ts";
import type { HttpConfig } from "../config.ts";
import { signatureRemedy } from "../webhook.ts";
import { DroppedHeaders } from "../wire/headers.ts";
import { registerWaitingCallers } from "../wire/waiting-callers.ts";
import { HttpConsumer } from "./consumer.ts";
import { TlsInfoCache } from "./context.ts";
import { Responder } from "./responder.ts";
import { sourceSettings } from "./settings.ts";

const CALLERS = sessionKey<AsyncDisposable>("http waiting callers");

/** Reserves the route's path on a shared listener while its output is still connecting. */
export function reserveSource(config: HttpConfig, context: OpenContext): void {
  reserveMount(config.url, { path: mountPath(config.path), method: config.method?.toUpperCase() }, context);
}

/** Opens or joins a listener, and serves one path and method on it. */
export async function openSource(config: HttpConfig, context: OpenContext): Promise<Consumer> {
  checkStreamable(config);
  const settings = sourceSettings(config);
  const codings = new Codings();
  const dropped = new DroppedHeaders("a response", context);
  // Each of the few causes is logged once, because anyone can send such requests.
  const reported = new Set<string>();
  const unverified = (problem: string): void => {
    if (reported.has(problem)) return;
    reported.add(problem);
    const remedy = signatureRemedy(config.webhook_signature!, problem);
    context.log.warn(`rejected a request with 401 (${problem}); if it was genuine, ${remedy}`);
  };
  const responder = new Responder(settings, codings, dropped.add);
  const { clock } = context;
  const shared = await openListener(
    {
      url: config.url,
      path: `${context.path}.http`,
      tls: config.tls,
      protocol: config.server_protocol,
      headTimeoutMs: config.header_read_timeout_ms ?? undefined,
      reusePortVariable: "MQ_BRIDGE_HTTP_REUSEPORT",
    },
    context,
  );
  const listener = shared.value;
  const { budget } = listener;
  const tls = new TlsInfoCache();
  const consumer = new HttpConsumer({
    settings,
    budget,
    codings,
    responder,
    clock,
    tls,
    unverified,
    dropped,
    isStopping: () => context.closing()?.stopRequest !== undefined,
    settleUnread: (messages, target) => settleBuffered(messages, `the listener on ${target}`, context),
  });
  const path = mountPath(config.path);
  const method = config.method?.toUpperCase();
  try {
    const mount = listener.mount({ route: context.route, path, method, request: consumer.handle }, consumer.failed);
    const unregister =
      context.path === "input" && !config.fire_and_forget ? registerWaitingCallers(context) : undefined;
    // While the route reconnects, its path responds with 503 instead of 404.
    reserveSource(config, context);
    context.session.set(CALLERS, { [Symbol.asyncDispose]: async () => unregister?.() });
    let isHeld = false;
    consumer.attach({
      target: targetOf(listener.address, path, method),
      address: listener.address,
      hold(successor) {
        isHeld = true;
        mount.hold(successor);
        holdPort(context, listener.port, successor, () => shared.release());
      },
      async release() {
        mount.remove();
        if (!isHeld) await shared.release();
      },
    });
  } catch (error) {
    await shared.release();
    throw error;
  }
  return consumer;
}

/** Adds a missing leading slash. */
export function mountPath(path: string | null | undefined): string | undefined {
  if (path == null || path === "") return undefined;
  return path.startsWith("/") ? path : `/${path}`;
}

function targetOf(address: string, path: string | undefined, method: string | undefined): string {
  return `${method === undefined ? "" : `${method} `}${address}${path ?? ""}`;
}
