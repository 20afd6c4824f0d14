import { onlineManager, type QueryFunctionContext, useQuery } from "@tanstack/react-query";
import { apiUrl, type Route } from "./api.ts";

const HISTORY_LENGTH = 300;
const RETRY_MS = 2000;
/** mqb sends a status every second. After this long without one, it counts as disconnected. */
const SILENCE_MS = 6000;
/** Rates are averaged over this many samples, because batches arrive in bursts. */
const WINDOW = 3;

export interface Sample {
  readonly time_ms: number;
  readonly routes: readonly {
    name: string;
    delivered: number;
    errors: number;
    lag: number | null;
    lag_bytes: number | null;
    age_ms: number | null;
    failing: boolean;
  }[];
}

interface Feed {
  readonly routes: readonly Route[];
  readonly history: readonly Sample[];
}

export interface Status {
  readonly connection: "connecting" | "live" | "lost";
  readonly routes: readonly Route[] | undefined;
  readonly history: readonly Sample[];
}

export function useStatus(): Status {
  const { data, isError, errorUpdateCount } = useQuery<Feed>({
    queryKey: ["status"],
    queryFn: followStatus,
    // The query runs for as long as the stream is alive, so the interval only ever reconnects.
    refetchInterval: RETRY_MS,
    refetchIntervalInBackground: true,
    retry: false,
    networkMode: "always",
    structuralSharing: false,
  });
  if (!data) return { connection: errorUpdateCount > 0 ? "lost" : "connecting", routes: undefined, history: [] };
  return { connection: isError ? "lost" : "live", ...data };
}

/**
 * Stores each status of the event stream as the query's data, and rejects when the stream breaks or falls silent.
 * The other queries pause from then until the next status.
 */
function followStatus({ client, queryKey, signal }: QueryFunctionContext): Promise<never> {
  const { promise, reject } = Promise.withResolvers<never>();
  const source = new EventSource(apiUrl("events"));
  let history: Sample[] = [];
  let watchdog = setTimeout(disconnect, SILENCE_MS);

  function close(): void {
    clearTimeout(watchdog);
    source.close();
  }
  function disconnect(): void {
    close();
    onlineManager.setOnline(false);
    // A request that was in flight may never get a response.
    void client.cancelQueries({ fetchStatus: "fetching", predicate: (query) => query.queryKey[0] !== queryKey[0] });
    reject(new Error("mqb does not respond"));
  }

  source.addEventListener("history", ({ data }) => {
    history = JSON.parse(data);
  });
  source.addEventListener("status", ({ data }) => {
    const { routes, sample }: { routes: Route[]; sample: Sample } = JSON.parse(data);
    history = [...history, sample].slice(-HISTORY_LENGTH);
    client.setQueryData<Feed>(queryKey, { routes, history });
    onlineManager.setOnline(true);
    clearTimeout(watchdog);
    watchdog = setTimeout(disconnect, SILENCE_MS);
  });
  source.addEventListener("error", disconnect);
  signal.addEventListener("abort", close);
  return promise;
}

export type Values = (number | null)[];

export interface Series {
  /** Unix seconds. */
  readonly times: number[];
  readonly throughput: Values;
  readonly errors: Values;
  readonly lag: Values;
  readonly lagBytes: Values;
  /** Of the oldest undelivered message, in seconds. */
  readonly age: Values;
  /** The number of routes that were failing. */
  readonly failing: number[];
}

/** The rates and the lag of one route, or their sums over all routes. */
export function seriesOf(history: readonly Sample[], name?: string): Series {
  const selected = history.map(
    ({ routes }) =>
      new Map(routes.filter((route) => name === undefined || route.name === name).map((route) => [route.name, route])),
  );
  const rate = (counter: "delivered" | "errors"): Values =>
    selected.map((routes, index) => {
      const from = Math.max(0, index - WINDOW);
      const seconds = (history[index]!.time_ms - history[from]!.time_ms) / 1000;
      if (seconds < 0.5) return null;
      const increases = [...routes.values()].map((route) => {
        const before = selected[from]!.get(route.name)?.[counter] ?? 0;
        // A restart resets the counters.
        return route[counter] >= before ? route[counter] - before : route[counter];
      });
      return sum(increases) / seconds;
    });
  const gauge = (key: "lag" | "lag_bytes" | "age_ms", combine: (values: number[]) => number): Values =>
    selected.map((routes) => {
      const known = [...routes.values()].flatMap((route) => route[key] ?? []);
      return known.length > 0 ? combine(known) : null;
    });
  return {
    times: history.map(({ time_ms }) => time_ms / 1000),
    throughput: rate("delivered"),
    errors: rate("errors"),
    lag: gauge("lag", sum),
    lagBytes: gauge("lag_bytes", sum),
    age: gauge("age_ms", (values) => Math.max(...values) / 1000),
    failing: selected.map((routes) => [...routes.values()].filter(({ failing }) => failing).length),
  };
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}
