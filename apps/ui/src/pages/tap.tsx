import { useEffect, useState } from "react";
import { call, type Result } from "../api.ts";
import { Empty, ErrorNotice } from "../components/feedback.tsx";
import { Fields, MessageRow } from "../components/message.tsx";
import { formatTime, plural } from "../format.ts";

const MAX_MESSAGES = 100;
const POLL_INTERVAL_MS = 500;

type Messages = Result<"routeTap">["messages"];

export function Tap({ name }: { name: string }) {
  const [following, setFollowing] = useState(true);
  const [{ messages, skipped }, setSample] = useState({ messages: [] as Messages, skipped: 0 });
  const [filter, setFilter] = useState("");
  const [error, setError] = useState<Error>();
  useEffect(() => {
    if (!following) return;
    const controller = new AbortController();
    const poll = async ({ signal } = controller): Promise<void> => {
      let after: number | undefined;
      while (!signal.aborted) {
        try {
          const result = await call("routeTap", { name, after, filter, wait_ms: 5000 }, signal);
          const isFirst = after === undefined;
          setSample((previous) => ({
            messages: [...result.messages.toReversed(), ...(isFirst ? [] : previous.messages)].slice(0, MAX_MESSAGES),
            skipped: (isFirst ? 0 : previous.skipped) + result.skipped,
          }));
          setError(undefined);
          after = result.cursor;
        } catch (thrown) {
          if (!signal.aborted) setError(thrown as Error);
          after = undefined;
        }
        await new Promise((resolve) => setTimeout(resolve, POLL_INTERVAL_MS));
      }
    };
    void poll();
    return () => controller.abort();
  }, [name, following, filter]);
  const applyFilter = (text: string): void => {
    if (text !== filter) setSample({ messages: [], skipped: 0 });
    setFilter(text);
    setFollowing(true);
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
        <button type="button" onClick={() => setFollowing(!following)}>
          {following ? "Freeze" : "Follow"}
        </button>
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
              key={message.sequence}
              label={formatTime(message.received_at_ms)}
              message={message}
              onOpen={() => setFollowing(false)}
            >
              <Fields entries={[["Message id", message.id]]} />
            </MessageRow>
          ))}
        </div>
      )}
    </>
  );
}
