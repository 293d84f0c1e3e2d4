/** Keeps a hung holder from delaying every write by a whole timeout. */

export class Stragglers {
  /** How long to wait beyond a quorum: for any node, and for one that was left behind last time. */
  readonly patienceMs = { usual: 2_000, straggler: 100 }
  readonly #nodes = new Set<number>()

  has(node: number): boolean {
    return this.#nodes.has(node)
  }

  /**
   * Asks all `nodes`, and returns the answers that came in time. Waits for all while fewer than
   * `quorum` have answered. `ask` gives `timeout` or `failed` if there is no answer.
   */
  gather<T extends object>(
    nodes: readonly number[],
    quorum: number,
    ask: (node: number) => Promise<T | 'timeout' | 'failed'>,
  ): Promise<Map<number, T>> {
    const answers = new Map<number, T>()
    const open = new Set(nodes)
    let timer: NodeJS.Timeout | undefined
    let isOver = false
    return new Promise<Map<number, T>>((resolve, reject) => {
      const finish = (): void => {
        for (const node of open) this.#nodes.add(node)
        resolve(new Map(answers))
      }
      const asking = nodes.map(async (node) => {
        const answer = await ask(node)
        open.delete(node)
        if (answer === 'timeout') this.#nodes.add(node)
        else this.#nodes.delete(node)
        if (typeof answer === 'object') answers.set(node, answer)
        if (isOver || open.size === 0 || answers.size < quorum) return
        const { usual, straggler } = this.patienceMs
        clearTimeout(timer)
        timer = setTimeout(
          finish,
          [...open].every((each) => this.#nodes.has(each)) ? straggler : usual,
        )
      })
      Promise.all(asking).then(finish, reject)
    }).finally(() => {
      isOver = true
      clearTimeout(timer)
    })
  }
}
