import { onlineManager, QueryClient } from "@tanstack/react-query";
import { ApiError } from "./api.ts";

const MAX_RETRY_DELAY_MS = 10_000;

// "Online" means that mqb responds, which the status stream decides. The browser's own signal says nothing about that.
onlineManager.setEventListener(() => undefined);

/** Queries wait while mqb is unreachable, and run again when it is back. Show their `failureReason` while they retry. */
export const queryClient = new QueryClient({
  defaultOptions: {
    queries: {
      retry: (_, error) => error instanceof ApiError && error.isTransient,
      retryDelay: (failures) => Math.min(MAX_RETRY_DELAY_MS, 1000 * 2 ** failures),
      // A page that is opened again must not start with old values.
      gcTime: 0,
    },
    // By default, an action would wait for the connection, and take effect when the user no longer expects it.
    mutations: { networkMode: "always" },
  },
});
