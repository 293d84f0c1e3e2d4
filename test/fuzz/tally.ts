// Counts what a search has done, so that a generator which never succeeds shows.

export class Tally {
  runs = 0
  transactions = 0
  /** call → result code → count */
  calls = {}
  /** capacity → count */
  permits = {}
  rechecks = { passed: 0, refused: 0 }
  dearest = { stepsPerUnit: 0, what: 'nothing' }

  count({ call, code }) {
    const codes = (this.calls[call] ??= {})
    codes[code] = (codes[code] ?? 0) + 1
    this.transactions += 1
  }

  permit(capacity) {
    this.permits[capacity] = (this.permits[capacity] ?? 0) + 1
  }

  recheck(hasPassed) {
    this.rechecks[hasPassed ? 'passed' : 'refused'] += 1
  }

  work(stepsPerUnit, what) {
    if (stepsPerUnit > this.dearest.stepsPerUnit) this.dearest = { stepsPerUnit, what }
  }
}
