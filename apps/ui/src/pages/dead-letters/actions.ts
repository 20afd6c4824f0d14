import { useMutation, useQueryClient } from "@tanstack/react-query";
import { call, type Result } from "../../api.ts";
import { useConfirmation } from "../../components/confirmation.tsx";
import { plural } from "../../format.ts";
import { type Filter, listingKey } from "./listing.ts";

/** The letters that an action affects. */
export interface Scope {
  readonly selection: { readonly ids: string[] } | (Filter & { readonly until: string | undefined });
  readonly count: number;
  /** Such as `all 3 messages of orders with the text “A-1”`. */
  readonly description: string;
}

interface Command {
  readonly type: "replay" | "discard";
  readonly selection: Scope["selection"];
  readonly payload?: string | undefined;
  readonly force?: boolean;
}

export type ActionResult = Result<"dlqReplay"> | Result<"dlqDiscard">;
export type Actions = ReturnType<typeof useActions>;

/**
 * Replays and discards the dead letters of a route, one command at a time.
 * @param onDone Called with the ids that a command has named, unless the request failed.
 */
export function useActions(route: string, onDone: (ids: readonly string[]) => void) {
  const client = useQueryClient();
  const { dialog, ask } = useConfirmation();
  const mutation = useMutation({
    mutationFn: ({ type, selection, ...options }: Command): Promise<ActionResult> =>
      type === "replay"
        ? call("dlqReplay", { route, ...selection, ...options })
        : call("dlqDiscard", { route, ...selection, all: !("ids" in selection) }),
    onSuccess: (_, { selection }) => onDone("ids" in selection ? selection.ids : []),
    // Not awaited, so that the result is shown even if the listing fails.
    onSettled: () => void client.invalidateQueries({ queryKey: listingKey(route) }),
  });
  const { mutate, variables: last } = mutation;

  return {
    dialog,
    mutation,
    isBusy: mutation.isPending,
    replayOne: (id: string, payload?: string) => mutate({ type: "replay", selection: { ids: [id] }, payload }),
    askToReplay: ({ selection, count, description }: Scope) =>
      ask({
        title: `Replay ${description}?`,
        consequence: "Each message is sent to the real target. One that fails again stays in the dead letters.",
        action: `Replay ${plural(count, "message")}`,
        onConfirm: () => mutate({ type: "replay", selection }),
      }),
    askToDiscard: ({ selection, count, description }: Scope) =>
      ask({
        title: `Discard ${description}?`,
        consequence: "A discarded message is never delivered. You cannot undo this.",
        action: `Discard ${plural(count, "message")}`,
        isDestructive: true,
        onConfirm: () => mutate({ type: "discard", selection }),
      }),
    /** Repeats the last replay, including the letters that it has held back. */
    askToOverwrite: (count: number) =>
      ask({
        title: `Replay ${plural(count, "message")} that could overwrite newer data?`,
        consequence: "If the target has a newer record with the same key, the message replaces it.",
        action: `Overwrite with ${plural(count, "message")}`,
        isDestructive: true,
        onConfirm: () => mutate({ ...last!, force: true }),
      }),
  };
}
