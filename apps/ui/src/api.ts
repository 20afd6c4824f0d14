import type { InputOf, OutputOf, operations } from "@mqb/host";

type Operations = typeof operations;
export type Result<Name extends keyof Operations> = OutputOf<Operations[Name]>;
export type Route = Result<"routeStatus">;

/** The statuses of a request that would fail again. A route that is absent (404) or stopped (409) can come back. */
const FINAL_STATUSES = [400, 401, 403, 413];

export class ApiError extends Error {
  readonly hint: string | undefined;
  readonly code: string | undefined;
  readonly isTransient: boolean;

  constructor(message: string, details: { hint?: string; code?: string; status?: number }) {
    super(message);
    this.hint = details.hint;
    this.code = details.code;
    this.isTransient = !FINAL_STATUSES.includes(details.status ?? 0);
  }
}

/** The address of the replica that this page shows, or `null` for the process that serves it. */
export const selectedReplica = new URLSearchParams(location.search).get("replica");

/** Resolved against the origin, because `fetch` rejects a URL that inherits the credentials of the page's URL. */
export function apiUrl(path: string, replica = selectedReplica): string {
  const url = new URL(`api/v1/${path}`, location.origin + location.pathname);
  if (replica !== null) url.searchParams.set("replica", replica);
  return url.href;
}

export async function loadReplicas(signal: AbortSignal): Promise<readonly string[]> {
  return await fetchJson(apiUrl("replicas", null), { signal });
}

export async function loadSession(signal: AbortSignal): Promise<{ readonly read_only?: boolean }> {
  return await fetchJson(apiUrl("session"), { signal });
}

/** Calls an operation of the host by its exported name. */
export async function call<Name extends keyof Operations>(
  name: Name,
  input: InputOf<Operations[Name]>,
  signal: AbortSignal | null = null,
  replica = selectedReplica,
): Promise<Result<Name>> {
  const path = name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  const request = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(input) };
  return await fetchJson(apiUrl(path, replica), { ...request, signal });
}

async function fetchJson<T>(url: string, request: RequestInit): Promise<T> {
  const unreachable = (): never => {
    throw new ApiError("Cannot reach mqb.", { hint: "check that the process is running" });
  };
  const response = await fetch(url, request).catch(unreachable);
  if (response.ok) return await response.json().catch(unreachable);

  const { status } = response;
  const error = (await response.json().catch(() => undefined))?.error;
  throw new ApiError(error?.message ?? `The server responded with status ${status}.`, { ...error, status });
}
