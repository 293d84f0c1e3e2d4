/** Lets the steps of one write share what they ask of the node. The ledger refuses what is stale. */
export interface SharedAnswers {
  /** The cached answers, by question. Without this map, every step asks for itself. */
  readonly answers?: Map<string, unknown>
}

export const withAnswers = <Parts extends object>(parts: Parts): Parts & SharedAnswers => ({
  ...parts,
  answers: new Map(),
})

/** Returns the cached answer to a question, and calls `ask` only the first time. */
export function askOnce<T>({ answers }: SharedAnswers, question: string, ask: () => T): T {
  if (answers === undefined) return ask()
  if (!answers.has(question)) answers.set(question, ask())
  return answers.get(question) as T
}
