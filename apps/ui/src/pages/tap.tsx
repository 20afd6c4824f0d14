import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { call, type Result } from "../api.ts";
import { Empty, ErrorNotice } from "../components/feedback.tsx";
import { Fields, MessageRow } from "../components/message.tsx";
import { formatTime, plural } from "../format.ts";

const MAX_MESSAGES = 100;
const POLL_INTERVAL_MS = 500;
const WAIT_MS = 5000;

type Sample = Result<"routeTap">;

/** The latest messages, newest first. mqb samples only while it is polled, so this continues in the background. */
function useSample(name: string, filter: string) {
  return useQuery({
    queryKey: ["tap", name, filter],
    async queryFn({ client, queryKey, signal }): Promise<Sample> {
      const previous = client.getQueryData<Sample>(queryKey);
      const next = await call("routeTap", { name, filter, after: previous?.cursor, wait_ms: WAIT_MS }, signal);
      return {
        messages: [...next.messages.toReversed(), ...(previous?.messages ?? [])].slice(0, MAX_MESSAGES),
        cursor: next.cursor,
        skipped: (previous?.skipped ?? 0) + next.skipped,
      };
    },
    refetchInterval: POLL_INTERVAL_MS,
    refetchIntervalInBackground: true,
    structuralSharing: false,
  });
}

export function Tap({ name }: { name: string }) {
  const [filter, setFilter] = useState("");
  const [frozen, setFrozen] = useState<Sample>();
  const { data: latest = { messages: [], cursor: 0, skipped: 0 }, failureReason: error } = useSample(name, filter);
  const { messages, skipped } = frozen ?? latest;
  const hasNewer = messages[0] !== latest.messages[0];
  const applyFilter = (text: string): void => {
    setFilter(text.trim());
    setFrozen(undefined);
  };
  return (
    <>
      <form
        className="toolbar"
        onSubmit={(event) => {
          event.preventDefault();
          applyFilter(new FormData(event.currentTarget).get("filter") as string);
        }}
      >
        <input
          type="search"
          name="filter"
          aria-label="Filter"
          placeholder="Payload text or name=value"
          maxLength={256}
          spellCheck={false}
          onChange={({ target }) => target.value === "" && applyFilter("")}
        />
        <button type="submit">Filter</button>
        <button type="button" onClick={() => setFrozen(frozen ? undefined : latest)}>
          {frozen ? "Follow" : "Freeze"}
        </button>
        {hasNewer && <span className="badge warning">Newer messages have arrived</span>}
        <span className="muted">
          A sample after the steps of the source, newest first.
          {skipped > 0 && ` ${plural(skipped, "message")} not ${filter === "" ? "sampled" : "shown"}.`}
        </span>
      </form>
      <ErrorNotice error={error} />
      {messages.length === 0 ? (
        <Empty title="Waiting for messages">
          Messages {filter !== "" && `that contain “${filter}” `}appear here as the route receives them.
        </Empty>
      ) : (
        <div className="card list">
          {messages.map((message) => (
            <MessageRow
              key={`${message.received_at_ms} ${message.sequence}`}
              label={formatTime(message.received_at_ms)}
              message={message}
              onOpen={() => setFrozen(frozen ?? latest)}
            >
              <Fields entries={[["Message id", message.id]]} />
            </MessageRow>
          ))}
        </div>
      )}
    </>
  );
}
