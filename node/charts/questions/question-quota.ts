/**
 * Limits the questions for one keeper from each reader and from each member's readers.
 * They share no limit, so one member cannot use up the room of another.
 */
export const QUESTION_LIMITS = {
  windowMs: 60_000,
  reader: { open: 8, inWindow: 600 },
  member: { open: 32, inWindow: 6_000 },
} as const

interface Use {
  open: number
  inWindow: number
}

export class QuestionQuota {
  /** The questions of the last window, oldest first, with the names that each counts for. */
  readonly #recent = new Map<string, { readonly names: string[]; readonly untilMs: number }>()
  readonly #uses = new Map<string, Use>()

  /**
   * Counts a question, and returns the function to call once when it ends. Returns undefined if a
   * limit is reached, or if the question is a repeat, which then uses up nothing.
   */
  take(
    question: string,
    { reader, member }: { readonly reader: string; readonly member: number },
    nowMs: number,
  ): (() => void) | undefined {
    for (const [id, { names, untilMs }] of this.#recent) {
      if (untilMs > nowMs) break
      this.#recent.delete(id)
      this.#add(names, 'inWindow', -1)
    }
    const names = [reader, String(member)]
    const isFull = [QUESTION_LIMITS.reader, QUESTION_LIMITS.member].some((limit, at) => {
      const use = this.#uses.get(names[at]!)
      return use !== undefined && (use.open >= limit.open || use.inWindow >= limit.inWindow)
    })
    if (isFull || this.#recent.has(question)) return undefined
    this.#recent.set(question, { names, untilMs: nowMs + QUESTION_LIMITS.windowMs })
    this.#add(names, 'inWindow', 1)
    this.#add(names, 'open', 1)
    return () => this.#add(names, 'open', -1)
  }

  #add(names: readonly string[], field: keyof Use, amount: number): void {
    for (const name of names) {
      const use = this.#uses.get(name) ?? { open: 0, inWindow: 0 }
      use[field] += amount
      if (use.open + use.inWindow === 0) this.#uses.delete(name)
      else this.#uses.set(name, use)
    }
  }
}
