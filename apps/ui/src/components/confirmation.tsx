import { useEffect, useId, useRef, useState } from "react";
import { createPortal } from "react-dom";
import { ActionButton } from "./buttons.tsx";

export interface Question {
  readonly title: string;
  readonly consequence: string;
  /** The label of the confirming button, which names the action and its extent. */
  readonly action: string;
  readonly isDestructive?: boolean;
  onConfirm(): void;
}

/** Returns a dialog to render, and `ask`, which opens it. An open question stays as it is while the page updates. */
export function useConfirmation() {
  const [question, setQuestion] = useState<Question>();
  // In a portal, because a modal dialog in a tab that gets hidden would block the page without being visible.
  const dialog =
    question && createPortal(<Dialog question={question} onClose={() => setQuestion(undefined)} />, document.body);
  return { dialog, ask: (next: Question) => setQuestion(next) };
}

function Dialog({ question, onClose }: { question: Question; onClose(): void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  // The browser focuses the first button, Cancel. It also closes the dialog on Escape, and then restores the focus.
  useEffect(() => dialog.current?.showModal(), [question]);
  return (
    <dialog
      ref={dialog}
      className="card"
      aria-labelledby={`${id}-title`}
      aria-describedby={`${id}-text`}
      onClose={({ currentTarget }) => !currentTarget.open && onClose()}
    >
      <form method="dialog" className="stack">
        <h2 id={`${id}-title`}>{question.title}</h2>
        <p id={`${id}-text`}>{question.consequence}</p>
        <div className="toolbar end">
          <button type="submit">Cancel</button>
          <ActionButton
            className={question.isDestructive ? "danger" : "primary"}
            onClick={() => {
              dialog.current?.close();
              question.onConfirm();
            }}
          >
            {question.action}
          </ActionButton>
        </div>
      </form>
    </dialog>
  );
}
