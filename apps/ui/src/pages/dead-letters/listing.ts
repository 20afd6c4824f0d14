import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { call, type Result, type Route } from "../../api.ts";

export const PAGE_SIZE = 25;
const MIN_REFRESH_MS = 3000;
/** The pause before an automatic listing, as a multiple of the duration of the last one, which has read every letter. */
const PAUSE_FACTOR = 20;

export type Listing = Result<"dlqList">;
export type Letter = Listing["letters"][number];

export interface Filter {
  readonly search?: string | undefined;
  readonly reason?: string | undefined;
  readonly cause?: string | undefined;
}

export interface View {
  readonly filter: Filter;
  /** The cursors of the pages from the second to the current one. */
  readonly cursors: readonly string[];
}

/** Where the letters are read from. Reading a queue has side effects, so `peeks` needs the user's consent. */
export interface Store {
  readonly route: string;
  readonly peeks: boolean;
}

export const listingKey = (route: string) => ["dead-letters", route];

/** One page of a route's dead letters. It is listed again when the route's counts change, unless that needs a peek. */
export function useListing(route: Route, peeks: boolean, isShown: boolean) {
  const [view, setView] = useState<View>({ filter: {}, cursors: [] });
  const counts = `${route.messages["dead_lettered"]} ${route.dead_letters_pending}`;
  const query = useQuery({
    queryKey: [...listingKey(route.name), view, peeks],
    async queryFn({ signal }) {
      const startedAt = performance.now();
      const input = { route: route.name, ...view.filter, after: view.cursors.at(-1), limit: PAGE_SIZE };
      const listing = await call(peeks ? "dlqPeek" : "dlqList", input, signal);
      return { view, listing, counts, durationMs: performance.now() - startedAt };
    },
    enabled: isShown,
    placeholderData: keepPreviousData,
    // Only an action makes the listing stale.
    staleTime: Number.POSITIVE_INFINITY,
    refetchOnWindowFocus: false,
    refetchOnReconnect: peeks ? false : "always",
    refetchInterval: ({ state: { data } }) =>
      !peeks && data && data.counts !== counts ? Math.max(MIN_REFRESH_MS, PAUSE_FACTOR * data.durationMs) : false,
    ...(peeks && { retry: false }),
  });

  const isPastTheEnd = !query.isPlaceholderData && query.data?.listing.letters.length === 0 && view.cursors.length > 0;
  if (isPastTheEnd) setView({ ...view, cursors: view.cursors.slice(0, -1) });
  return { query, view, setView };
}

/** The whole payload of a letter that the listing has truncated. */
export function useWholePayload({ route, peeks }: Store, { id, truncated }: Letter) {
  return useQuery({
    queryKey: ["dead-letter", route, id],
    async queryFn({ signal }) {
      const [letter] = (await call(peeks ? "dlqPeek" : "dlqList", { route, ids: [id] }, signal)).letters;
      if (!letter) throw new Error("This message has already been replayed or discarded.");
      if (letter.encoding !== "utf8") throw new Error("A binary payload cannot be edited.");
      return letter.payload;
    },
    enabled: truncated,
    staleTime: Number.POSITIVE_INFINITY,
    ...(peeks && { retry: false }),
  });
}
