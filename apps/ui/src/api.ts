import type { InputOf, OutputOf, operations } from "@mqb/host";

type Operations = typeof operations;
export type Result<Name extends keyof Operations> = OutputOf<Operations[Name]>;
export type Route = Result<"routeStatus">;

export class ApiError extends Error {
  readonly hint: string | undefined;
  readonly code: string | undefined;

  constructor(message: string, hint?: string, code?: string) {
    super(message);
    this.hint = hint;
    this.code = code;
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
  return await (await fetch(apiUrl("session"), { signal })).json();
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
  const response = await fetch(url, request).catch(() => {
    throw new ApiError("Cannot reach mqb.", "check that the process is running");
  });
  if (response.ok) return await response.json();
  const body = await response.json().catch(() => undefined);
  throw new ApiError(
    body?.error?.message ?? `The server responded with status ${response.status}.`,
    body?.error?.hint,
    body?.error?.code,
  );
}
