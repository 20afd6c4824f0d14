import { useEffect, useRef, useState } from "react";
import { ActionButton } from "../../components/buttons.tsx";
import { ErrorNotice } from "../../components/feedback.tsx";
import { Fields, MessageRow } from "../../components/message.tsx";
import { formatBytes, formatTime } from "../../format.ts";
import type { Actions } from "./actions.ts";
import { type Letter, type Store, useWholePayload } from "./listing.ts";

/** The API accepts requests of 2 MiB, and escaping can double a payload. */
const MAX_EDITABLE_BYTES = 1_000_000;

interface LetterProps {
  readonly letter: Letter;
  readonly store: Store;
  readonly actions: Actions;
  /** The payload as the user has edited it. */
  readonly correction: string | undefined;
  onCorrect(payload: string | undefined): void;
}

export function LetterRow(props: LetterProps) {
  const { id, message_id: messageId, error, step, attempts, position, failed_at: time } = props.letter;
  const details = {
    Error: error,
    Step: step,
    "Failed at": time,
    Attempts: attempts,
    Position: position,
    "Message id": messageId,
    "Letter id": id,
  };
  const entries = Object.entries(details).flatMap(([name, value]) =>
    value === undefined ? [] : [[name, String(value)] as const],
  );
  return (
    <MessageRow label={time ? formatTime(time, Date.now()) : ""} message={props.letter}>
      <Fields entries={entries} />
      <Commands {...props} />
    </MessageRow>
  );
}

function Commands(props: LetterProps) {
  const { letter, store, actions, correction, onCorrect } = props;
  const [mode, setMode] = useState<"viewing" | "editing" | "canceled">("viewing");
  const editButton = useRef<HTMLButtonElement>(null);
  useEffect(() => {
    if (mode === "canceled") editButton.current?.focus();
  }, [mode]);
  const cancel = (): void => {
    onCorrect(undefined);
    setMode("canceled");
  };

  if (mode === "editing" || correction !== undefined) return <Editor {...props} onCancel={cancel} />;
  const scope = { selection: { ids: [letter.id] }, count: 1, description: `this message of ${store.route}` };
  const obstacle = whyNotEditable(letter);
  return (
    <div className="toolbar">
      <ActionButton className="primary" isBlocked={actions.isBusy} onClick={() => actions.replayOne(letter.id)}>
        Replay this message
      </ActionButton>
      <ActionButton isBlocked={actions.isBusy} onClick={() => actions.askToDiscard(scope)}>
        Discard this message…
      </ActionButton>
      <ActionButton ref={editButton} isBlocked={obstacle !== undefined} onClick={() => setMode("editing")}>
        Edit…
      </ActionButton>
      {obstacle && <span className="muted">{obstacle}</span>}
    </div>
  );
}

function whyNotEditable({ encoding, size }: Letter): string | undefined {
  if (encoding !== "utf8") return "A binary payload cannot be edited.";
  if (size > MAX_EDITABLE_BYTES) return `A payload over ${formatBytes(MAX_EDITABLE_BYTES)} cannot be edited.`;
  return undefined;
}

function Editor({ letter, store, actions, correction, onCorrect, onCancel }: LetterProps & { onCancel(): void }) {
  const whole = useWholePayload(store, letter);
  const payload = correction ?? (letter.truncated ? whole.data : letter.payload);
  const input = useRef<HTMLTextAreaElement>(null);
  useEffect(() => input.current?.focus(), []);
  return (
    <>
      <label>
        Edited payload
        <textarea
          ref={input}
          rows={6}
          spellCheck={false}
          readOnly={payload === undefined}
          placeholder={payload === undefined ? "Loading the whole payload…" : undefined}
          value={payload ?? ""}
          onChange={({ target }) => onCorrect(target.value)}
        />
      </label>
      <ErrorNotice error={whole.failureReason} />
      <div className="toolbar">
        <ActionButton
          className="primary"
          isBlocked={actions.isBusy || payload === undefined}
          onClick={() => actions.replayOne(letter.id, payload)}
        >
          Replay with this payload
        </ActionButton>
        <button type="button" onClick={onCancel}>
          Cancel
        </button>
      </div>
    </>
  );
}
