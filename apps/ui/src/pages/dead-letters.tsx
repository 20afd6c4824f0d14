import { useCallback } from "react";
import { call, type Result } from "../api.ts";
import { Empty, ErrorNotice } from "../components/feedback.tsx";
import { Fields, MessageRow } from "../components/message.tsx";
import { formatCount, formatTime, plural, visible } from "../format.ts";
import { useAction, useQuery } from "../hooks.ts";

const LIMIT = 200;
const LETTERS_PER_REASON = 20;

export function DeadLetters({ name: route }: { name: string }) {
  const list = useQuery(useCallback((signal) => call("dlqList", { route, limit: LIMIT }, signal), [route]));
  const replay = useAction<Result<"dlqReplay">>();
  const listStatus = list.pending ? "Loading…" : "Listing dead letters does not consume them.";
  const replayButton = (label: string, selection: { reason: string } | { ids: string[] }) => (
    <button
      type="button"
      className={"ids" in selection ? "primary" : "end"}
      aria-disabled={replay.pending}
      onClick={() => replay.run(() => call("dlqReplay", { route, ...selection }).finally(list.refresh))}
    >
      {label}
    </button>
  );
  return (
    <>
      <div className="toolbar">
        <button type="button" onClick={list.refresh}>
          Refresh
        </button>
        <span className="muted">{replay.pending ? "Replaying…" : listStatus}</span>
      </div>
      <ErrorNotice error={replay.error ?? list.error} />
      {replay.data && (
        <p role="status" className={`notice ${replay.data.failed > 0 ? "warning" : "good"}`}>
          Replayed {plural(replay.data.replayed, "message")}.
          {replay.data.failed > 0 && ` ${formatCount(replay.data.failed)} failed again.`}
          {replay.data.errors[0] && <span className="hint">{visible(replay.data.errors[0].error)}</span>}
        </p>
      )}
      {list.data?.reasons.length === 0 && (
        <Empty title="No dead letters">Messages that the output rejects permanently appear here.</Empty>
      )}
      {list.data?.reasons.map(({ reason, count }) => {
        const letters = list.data!.letters.filter((letter) => letter.reason === reason).slice(0, LETTERS_PER_REASON);
        return (
          <section key={reason} className="card list">
            <header className="toolbar">
              <span className="badge bad">{formatCount(count)}</span>
              <h2>
                {visible(reason)}
                {letters[0] && letters[0].error !== reason && (
                  <span className="hint muted">{visible(letters[0].error)}</span>
                )}
              </h2>
              {replayButton(`Replay ${plural(count, "message")}`, { reason })}
            </header>
            {letters.map((letter) => (
              <MessageRow key={letter.id} label={letter.failed_at ? formatTime(letter.failed_at) : ""} message={letter}>
                <Fields entries={detailsOf(letter)} />
                <div className="toolbar">{replayButton("Replay this message", { ids: [letter.id] })}</div>
              </MessageRow>
            ))}
            {count > letters.length && <p className="muted">and {formatCount(count - letters.length)} more</p>}
          </section>
        );
      })}
    </>
  );
}

function detailsOf({ message_id: id, error, attempts, position, failed_at }: Result<"dlqList">["letters"][number]) {
  const details = { Error: error, "Failed at": failed_at, Attempts: attempts, Position: position, "Message id": id };
  return Object.entries(details).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, String(value)] as const],
  );
}
