// Watches the background work of one process for time/settled.ts. Until that asks, every task keeps
// its schedule. It is JavaScript, so that a process need not load Node's type stripper for it.

/** These mostly wait, for as long as a service or connection lives. Nothing hurries, awaits or holds them. */
const ENDLESS = new Set([
  'the node could not be watched',
  "readers' questions could not be fetched",
  'the reads of an outage could not be fetched',
  'an MLLP connection',
  'delivering notifications',
  'recovering queued messages',
])
/** The work that these have left waits for the clock, which may take hours. No pass does it sooner. */
const DUE_LATER = new Set(['erasures that are due could not be completed'])
/**
 * A task with a longer pause is a cleanup, which a test does not live to see. An early pass could
 * remove what the test must find, so such a task is awaited but never hurried.
 */
const HURRIED_INTERVAL_MS_MAX = 60_000

const NOT_ENDED = 'still runs'

/** Resolves when `promise` does, or when `signal` aborts. */
async function unlessAborted(promise, signal) {
  const { promise: aborted, resolve } = Promise.withResolvers()
  signal.addEventListener('abort', resolve)
  if (!signal.aborted) await Promise.race([promise, aborted])
  signal.removeEventListener('abort', resolve)
}

/** A task whose passes may also begin outside its schedule. They still never overlap. */
class WatchedTask {
  /** Resolves when the present pass has ended, even by a failure. Undefined between passes. */
  running
  #isDone = false
  #task
  #owner
  #watch

  constructor(name, task, owner, watch) {
    this.name = name
    this.#task = task
    this.#owner = owner
    this.#watch = watch
    /** What the owner runs in the task's place. */
    this.scheduled = { ...task, pass: () => this.#pass(), isDone: () => this.#isDone }
  }

  get hasEnded() {
    return this.#isDone || this.#owner.signal.aborted
  }

  get changeCount() {
    return this.#task.changes?.count ?? 0
  }

  /** Runs a pass that begins after this call. Returns why the task has not settled, if it has not. */
  async hurry() {
    if (this.#task.schedule.intervalMs > HURRIED_INTERVAL_MS_MAX) return void (await this.running)
    try {
      await this.#owner.track(this.#pass())
    } catch (error) {
      return this.hasEnded ? undefined : `failed with ${String(error).split('\n')[0]}`
    }
    if (this.hasEnded || DUE_LATER.has(this.name)) return undefined
    return this.#task.hasWorkLeft?.() === true ? 'has work left' : undefined
  }

  async #pass() {
    const { signal } = this.#owner
    while (this.running ?? this.#watch.thawed) {
      await unlessAborted(this.running ?? this.#watch.thawed, signal)
      signal.throwIfAborted()
    }
    if (this.hasEnded) return
    const { promise, resolve } = Promise.withResolvers()
    this.running = promise
    try {
      await this.#task.pass()
      this.#isDone = this.#task.isDone?.() === true
    } finally {
      this.running = undefined
      resolve()
    }
  }
}

/** The request of each action has the names to leave alone, `except`, and its `timeoutMs`. */
export class TaskWatch {
  #tasks = new Set()
  #spawned = new Set()
  #frozen

  /** Resolves when passes may begin again. Undefined unless they are held. */
  get thawed() {
    return this.#frozen?.promise
  }

  /** Returns the methods that must replace those of `Tasks.prototype`. */
  methodsFor({ repeat, every, spawn }) {
    const watch = this
    /** By pass. Any other task is known by the message that it logs on a failure. */
    const names = new WeakMap()
    /** By owner and task, because an owner starts each task only once. */
    const replacements = new WeakMap()

    function replacementOf(owner, task) {
      const name = names.get(task.pass) ?? task.failure
      if (ENDLESS.has(name)) return task
      if (!replacements.has(owner)) replacements.set(owner, new WeakMap())
      const known = replacements.get(owner)
      if (!known.has(task)) {
        const watched = new WatchedTask(name, task, owner, watch)
        watch.#tasks = new Set([...watch.#liveTasks([]), watched])
        known.set(task, watched.scheduled)
      }
      return known.get(task)
    }

    return {
      repeat(...tasks) {
        repeat.call(this, ...tasks.map((task) => replacementOf(this, task)))
      },
      every(name, pauseMs, pass) {
        names.set(pass, name)
        every.call(this, name, pauseMs, pass)
      },
      spawn(name, work) {
        spawn.call(this, name, ENDLESS.has(name) ? work : () => watch.#follow(name, work()))
      },
    }
  }

  /**
   * Runs a pass of each task, and waits for them and for spawned work. Returns a line for each that
   * has not settled, and the `changeCounts` of all tasks, which rise when they get new work.
   */
  async hurry({ except, timeoutMs }) {
    const tasks = this.#liveTasks(except)
    const passes = tasks.map((task) => ({ name: task.name, outcome: task.hurry() }))
    const unsettled = await this.#awaitWork(passes, { except, timeoutMs })
    return { unsettled, changeCounts: tasks.map((task) => task.changeCount) }
  }

  /** Lets no pass begin until `thaw`, and waits for the work that runs. */
  async freeze({ except, timeoutMs }) {
    this.#frozen ??= Promise.withResolvers()
    const passes = this.#liveTasks(except).map(({ name, running }) => ({ name, outcome: running }))
    return { unsettled: await this.#awaitWork(passes, { except, timeoutMs }) }
  }

  async thaw() {
    this.#frozen?.resolve()
    this.#frozen = undefined
    return { unsettled: [] }
  }

  #liveTasks(except) {
    return [...this.#tasks].filter(({ name, hasEnded }) => !hasEnded && !except.includes(name))
  }

  /** Returns `work`, whose failure the owner logs. */
  #follow(name, work) {
    const spawned = { name }
    spawned.outcome = Promise.allSettled([work]).then(() => void this.#spawned.delete(spawned))
    this.#spawned.add(spawned)
    return work
  }

  /** Waits for the passes, and then until no spawned work runs. Returns what has not settled. */
  async #awaitWork(passes, { except, timeoutMs }) {
    const { promise: timedOut, resolve } = Promise.withResolvers()
    const timer = setTimeout(resolve, timeoutMs, NOT_ENDED)
    async function faultsOf(works) {
      const faults = await Promise.all(
        works.map(({ outcome }) => Promise.race([outcome, timedOut])),
      )
      return works.flatMap(({ name }, i) => (faults[i] ? [`"${name}" ${faults[i]}`] : []))
    }
    const unsettled = await faultsOf(passes)
    for (;;) {
      const spawned = [...this.#spawned].filter(({ name }) => !except.includes(name))
      const late = await faultsOf(spawned)
      unsettled.push(...late)
      if (spawned.length === 0 || late.length > 0) break
    }
    clearTimeout(timer)
    return unsettled
  }
}
