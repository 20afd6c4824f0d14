import { formatAddress, readTls } from "@mqb/net";
import { basicAuthorization, HttpClient, parseTarget, type Target } from "@mqb/net/http-client";
import { listenError, parseListenAddress } from "@mqb/net/http-listener";
import { codeOf, describeError, errors } from "@mqb/sdk";
import type { ProbeContext, ProbeResult } from "@mqb/sdk/commands";
import type { HttpConfig } from "./config.ts";
import { urlOf } from "./sink/target.ts";
import { reasonOf } from "./errors.ts";

const CONNECT_TIMEOUT_MS = 5000;

/** Checks that the server responds, or that the listen address is free. Has no side effects. */
export async function probeHttp(config: HttpConfig, context: ProbeContext): Promise<readonly ProbeResult[]> {
  return context.side === "input" ? probeListener(config, context) : probeServer(config, context);
}

async function probeListener(config: HttpConfig, context: ProbeContext): Promise<ProbeResult[]> {
  const address = parseListenAddress(config.url);
  const display = formatAddress(address);
  const identity = `http ${display}${config.path ?? ""}`;
  const results: ProbeResult[] = [];
  try {
    await readTls(config.tls, { baseDir: context.baseDir, path: `${context.path}.http.tls`, role: "listener" });
  } catch (error) {
    results.push({ check: "certificate", ok: false, detail: reasonOf(error) });
  }
  const error = await listenError(address);
  if (!error) results.push({ check: "reachable", ok: true, detail: `${display} is available`, identity });
  else {
    const hint = "this is expected if the route is already running; otherwise use another port";
    results.push({
      check: "reachable",
      ok: false,
      detail: `cannot listen on ${display}: ${reasonOf(error)}`,
      hint,
      identity,
    });
  }
  return results;
}

/** Sends `OPTIONS`, which has no side effects. */
async function probeServer(config: HttpConfig, context: ProbeContext): Promise<ProbeResult[]> {
  const target = parseTarget(urlOf(config));
  const identity = `http ${target.origin}${target.path}`;
  const options = {
    url: target.origin + target.path,
    target: target.display,
    path: `${context.path}.http`,
    tls: config.tls,
    proxy: config.proxy,
    auth: { oauth2: config.oauth2 },
    headers: credentials(config, target),
    connectTimeoutMs: CONNECT_TIMEOUT_MS,
    timeoutMs: CONNECT_TIMEOUT_MS,
  };
  let client: HttpClient | undefined;
  try {
    client = await HttpClient.open(options, context);
    const { status, headers } = await client.stream({ method: "OPTIONS", signal: context.signal });
    return toResults(target, status, headers["date"], identity);
  } catch (error) {
    context.signal.throwIfAborted();
    const check = codeOf(error) === errors.AUTH_FAILED.code ? "credentials" : "reachable";
    return [{ check, ok: false, detail: describeError(error), identity }];
  } finally {
    await client?.close();
  }
}

function toResults(target: Target, status: number, date: unknown, identity: string): ProbeResult[] {
  const time = typeof date === "string" ? Date.parse(date) : Number.NaN;
  const serverTime = Number.isNaN(time) ? {} : { serverTime: time };
  const reachable = { check: "reachable", ok: true, detail: `${target.display} responded`, identity, ...serverTime };
  if (status !== 401 && status !== 403) return [reachable];
  const hint = "check basic_auth, oauth2 and custom_headers";
  return [reachable, { check: "credentials", ok: false, detail: `the server responded with ${status}`, hint }];
}

function credentials(config: HttpConfig, { login }: Target): Record<string, string> {
  const pair = config.basic_auth ?? login;
  const basic = pair && { authorization: basicAuthorization(pair) };
  return { ...basic, ...config.custom_headers };
}
