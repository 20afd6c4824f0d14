import { useCallback, useState } from "react";
import { ApiError, call, type Result } from "../api.ts";
import { ActionButton } from "../components/access.tsx";
import { Empty, ErrorNotice } from "../components/feedback.tsx";
import { Fields, MessageRow } from "../components/message.tsx";
import { formatCount, formatTime, plural, visible } from "../format.ts";
import { useAction, useQuery } from "../hooks.ts";

const PAGE_SIZE = 25;

type Listing = Result<"dlqList">;
type Letter = Listing["letters"][number];

interface Filter {
  readonly search?: string | undefined;
  readonly reason?: string | undefined;
  readonly cause?: string | undefined;
}

type Selection = { readonly ids: string[] } | (Filter & { readonly until: string | undefined });

type ReplayRequest = Selection & { readonly payload: string | undefined };

interface View {
  readonly filter: Filter;
  /** The cursors of the pages from the second to the current one. */
  readonly cursors: readonly string[];
}

interface Actions {
  readonly isBusy: boolean;
  replay(selection: Selection, payload?: string): void;
  discard(selection: Selection): void;
}

export function DeadLetters({ name: route }: { name: string }) {
  const [view, setView] = useState<View>({ filter: {}, cursors: [] });
  const [typed, setTyped] = useState("");
  const [peeks, setPeeks] = useState(false);
  const list = useQuery(
    useCallback(
      async (signal) => {
        const input = { route, ...view.filter, after: view.cursors.at(-1), limit: PAGE_SIZE };
        return { view, listing: await call(peeks ? "dlqPeek" : "dlqList", input, signal) };
      },
      [route, view, peeks],
    ),
  );
  const action = useAction<Result<"dlqReplay"> | Result<"dlqDiscard">>();
  const [lastReplay, setLastReplay] = useState<ReplayRequest>();
  const replay = (request: ReplayRequest, force: boolean): void => {
    setLastReplay(request);
    action.run(() => call("dlqReplay", { route, ...request, force }).finally(list.refresh));
  };
  const actions: Actions = {
    isBusy: Boolean(action.pending || list.pending),
    replay: (selection, payload) => replay({ ...selection, payload }, false),
    discard: (selection) =>
      action.run(() => call("dlqDiscard", { route, ...selection, all: !("ids" in selection) }).finally(list.refresh)),
  };
  const filterBy = (filter: Filter): void => setView({ filter, cursors: [] });
  const { search, reason, cause } = view.filter;
  const held = action.data && "held" in action.data && !action.error ? action.data.held : 0;
  const needsPeek = list.error instanceof ApiError && list.error.code === "MQB_HOST_DEAD_LETTERS_NEED_PEEK";
  return (
    <>
      <form
        className="toolbar"
        onSubmit={(event) => {
          event.preventDefault();
          filterBy({ reason, cause, search: typed || undefined });
        }}
      >
        <input
          type="search"
          value={typed}
          aria-label="Search dead letters"
          placeholder="Text or id"
          title="Searches payloads, metadata, errors and ids"
          onChange={({ target }) => {
            setTyped(target.value);
            if (target.value === "" && search !== undefined) filterBy({ reason, cause });
          }}
        />
        <button type="submit">Search</button>
        <button type="button" onClick={list.refresh}>
          Refresh
        </button>
        {(reason ?? cause) !== undefined && (
          <button type="button" onClick={() => filterBy({ search })}>
            Show all causes
          </button>
        )}
        {actions.isBusy && <span className="muted">{action.pending ? "Working…" : "Loading…"}</span>}
      </form>
      <ErrorNotice error={action.error ?? (needsPeek ? undefined : list.error)} />
      {needsPeek && (
        <div className="notice warning stack">
          <p>{list.error?.message}. No dead letter is lost.</p>
          <div className="toolbar">
            <ActionButton onClick={() => setPeeks(true)}>Read the queue</ActionButton>
          </div>
        </div>
      )}
      {action.data && <ActionResult result={action.data} />}
      {held > 0 && lastReplay && !actions.isBusy && (
        <div className="notice warning stack">
          <strong role="alert">
            {plural(held, "message")} could overwrite a newer record with the same key. Replay anyway?
          </strong>
          <div className="toolbar">
            <button type="button" onClick={() => setLastReplay(undefined)}>
              Keep pending
            </button>
            <ActionButton onClick={() => replay(lastReplay, true)}>Yes, overwrite</ActionButton>
          </div>
        </div>
      )}
      {list.data?.listing.total === 0 &&
        (Object.values(list.data.view.filter).some(Boolean) ? (
          <Empty title="No dead letters match" />
        ) : (
          <Empty title="No dead letters">Messages that cannot be delivered appear here.</Empty>
        ))}
      {list.data && list.data.listing.total > 0 && (
        <>
          <Reasons reasons={list.data.listing.reasons} onSelect={(group) => filterBy({ search, ...group })} />
          <Letters
            key={JSON.stringify(list.data.view)}
            {...list.data}
            route={route}
            typed={typed}
            actions={actions}
            onNavigate={setView}
          />
        </>
      )}
    </>
  );
}

function ActionResult({ result }: { result: Result<"dlqReplay"> | Result<"dlqDiscard"> }) {
  const { failed = 0, held = 0, errors = [] } = "replayed" in result ? result : {};
  return (
    <p role="status" className={`notice ${failed + result.missing.length > 0 ? "warning" : "good"}`}>
      {"replayed" in result
        ? `Replayed ${plural(result.replayed, "message")}.`
        : `Discarded ${plural(result.discarded, "message")}.`}
      {failed > held && ` ${formatCount(failed - held)} failed again.`}
      {held > 0 && ` ${formatCount(held)} stayed pending.`}
      {result.missing.length > 0 && ` ${formatCount(result.missing.length)} had already been replayed or discarded.`}
      {errors[0] && <span className="hint">{visible(errors[0].error)}</span>}
    </p>
  );
}

function Reasons({ reasons, onSelect }: { reasons: Listing["reasons"]; onSelect(group: Filter): void }) {
  return (
    <div className="card list reasons">
      {reasons.map(({ reason, count, causes }) => (
        <section key={reason}>
          <h2>
            <button type="button" className="group" onClick={() => onSelect({ reason })}>
              <span className="badge bad">{formatCount(count)}</span>
              <span>{visible(reason)}</span>
            </button>
          </h2>
          {causes
            .filter(({ pattern }) => pattern !== reason && pattern !== "")
            .map(({ id, pattern, count }) => (
              <button key={id} type="button" className="group" onClick={() => onSelect({ cause: id })}>
                <span className="muted">{formatCount(count)}</span>
                <span>{visible(pattern)}</span>
              </button>
            ))}
        </section>
      ))}
    </div>
  );
}

interface LettersProps {
  readonly route: string;
  /** The text in the search field, which may not have been submitted. */
  readonly typed: string;
  readonly view: View;
  readonly listing: Listing;
  readonly actions: Actions;
  onNavigate(view: View): void;
}

function Letters({ route, typed, view: { filter, cursors }, listing, actions, onNavigate }: LettersProps) {
  const { letters, total, until, next } = listing;
  const [checked, setChecked] = useState<readonly string[]>([]);
  const ids = letters.map(({ id }) => id).filter((id) => checked.includes(id));
  // `until` excludes the letters that have arrived since the listing.
  const selection = ids.length > 0 ? { ids } : { ...filter, until };
  const subject = ids.length > 0 ? `${formatCount(ids.length)} selected` : plural(total, "message");
  const scope =
    ids.length > 0 ? `${plural(ids.length, "selected message")} of ${route}` : describeScope(route, filter, listing);
  // The field suggests a selection that the listing does not have yet.
  const isSearchPending = ids.length === 0 && typed !== (filter.search ?? "");
  return (
    <section className="card list">
      <header className="toolbar">
        <label>
          <input
            type="checkbox"
            checked={ids.length > 0 && ids.length === letters.length}
            onChange={({ target }) => setChecked(target.checked ? letters.map(({ id }) => id) : [])}
          />{" "}
          Select this page
        </label>
        <div className="toolbar end">
          {isSearchPending ? (
            <span className="muted">Select Search to apply your text before you replay or discard.</span>
          ) : (
            <Commands
              scope={scope}
              key={JSON.stringify([selection, total])}
              subject={subject}
              selection={selection}
              actions={actions}
            />
          )}
        </div>
      </header>
      {letters.map((letter) => (
        <div key={letter.id} className="letter">
          <label>
            <input
              type="checkbox"
              aria-label={`Select ${letter.id}`}
              checked={ids.includes(letter.id)}
              onChange={({ target }) =>
                setChecked(target.checked ? [...ids, letter.id] : ids.filter((id) => id !== letter.id))
              }
            />
          </label>
          <MessageRow label={letter.failed_at ? formatTime(letter.failed_at, Date.now()) : ""} message={letter}>
            <LetterDetails letter={letter} actions={actions} />
          </MessageRow>
        </div>
      ))}
      {(cursors.length > 0 || next !== undefined) && (
        <footer className="toolbar">
          <span className="muted">
            Page {formatCount(cursors.length + 1)} of{" "}
            {formatCount(Math.max(cursors.length + 1, Math.ceil(total / PAGE_SIZE)))}
          </span>
          <button
            type="button"
            className="end"
            disabled={cursors.length === 0}
            onClick={() => onNavigate({ filter, cursors: cursors.slice(0, -1) })}
          >
            Previous
          </button>
          <button
            type="button"
            disabled={next === undefined}
            onClick={() => onNavigate({ filter, cursors: [...cursors, next!] })}
          >
            Next
          </button>
        </footer>
      )}
    </section>
  );
}

/** Such as `all 3 messages of orders with the text “A-1”`. */
function describeScope(route: string, { search, reason, cause }: Filter, { total, reasons }: Listing): string {
  const pattern = reasons.flatMap(({ causes }) => causes).find(({ id }) => id === cause)?.pattern;
  const conditions = Object.entries({ text: search, reason, cause: pattern ?? cause }).flatMap(([name, value]) =>
    value === undefined ? [] : `the ${name} “${visible(value)}”`,
  );

  const messages = `${total > 1 ? "all " : ""}${plural(total, "message")} of ${route}`;
  return conditions.length > 0 ? `${messages} with ${conditions.join(" and ")}` : messages;
}

interface CommandsProps {
  readonly subject: string;
  /** What a bulk action affects, for its confirmation. Without it, only a discard is confirmed. */
  readonly scope?: string;
  readonly selection: Selection;
  readonly actions: Actions;
}

function Commands({ subject, scope, selection, actions }: CommandsProps) {
  const [confirming, setConfirming] = useState<"replay" | "discard">();
  if (confirming === undefined)
    return (
      <>
        <ActionButton
          className="primary"
          disabled={actions.isBusy}
          onClick={() => (scope ? setConfirming("replay") : actions.replay(selection))}
        >
          Replay {subject}
          {scope && "…"}
        </ActionButton>
        <ActionButton disabled={actions.isBusy} onClick={() => setConfirming("discard")}>
          Discard…
        </ActionButton>
      </>
    );
  return (
    <>
      <strong role="alert" className="wraps">
        {confirming === "replay" ? `Replay ${scope} to the target?` : `Discard ${scope ?? subject} permanently?`}
      </strong>
      <ActionButton
        disabled={actions.isBusy}
        onClick={({ detail: clicks }) => {
          // This button appears under the pointer, so a double click would confirm its own question.
          if (clicks > 1) return;
          setConfirming(undefined);
          actions[confirming](selection);
        }}
      >
        Yes, {confirming}
      </ActionButton>
      <button type="button" onClick={() => setConfirming(undefined)}>
        Cancel
      </button>
    </>
  );
}

function LetterDetails({ letter, actions }: { letter: Letter; actions: Actions }) {
  const { id, message_id: messageId, error, step, attempts, position, failed_at: time, payload } = letter;
  const [draft, setDraft] = useState<string>();
  const details = {
    Error: error,
    Step: step,
    "Failed at": time,
    Attempts: attempts,
    Position: position,
    "Message id": messageId,
  };
  const entries = Object.entries({ ...details, "Letter id": id }).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, String(value)] as const],
  );
  const isEditable = letter.encoding === "utf8" && !letter.truncated;
  return (
    <>
      <Fields entries={entries} />
      {draft === undefined ? (
        <div className="toolbar">
          <Commands subject="this message" selection={{ ids: [id] }} actions={actions} />
          {isEditable && <ActionButton onClick={() => setDraft(payload)}>Edit…</ActionButton>}
        </div>
      ) : (
        <>
          <label>
            Edited payload
            <textarea rows={6} spellCheck={false} value={draft} onChange={({ target }) => setDraft(target.value)} />
          </label>
          <div className="toolbar">
            <ActionButton
              className="primary"
              disabled={actions.isBusy}
              onClick={() => actions.replay({ ids: [id] }, draft)}
            >
              Replay with this payload
            </ActionButton>
            <button type="button" onClick={() => setDraft(undefined)}>
              Cancel
            </button>
          </div>
        </>
      )}
    </>
  );
}
