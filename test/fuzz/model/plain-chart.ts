// One chart as a list of versions, with no log, index or volume. It says what each reader gets.

const LEVELS = ['N', 'R', 'V']

export class PlainChart {
  /** Every version, in the order of storing. */
  versions = []
  /** Withdrawals in force and erasures that wait: `{ id, isErasure, names, versions }`. */
  closings = []
  /** The doctor's: `{ id, level, tag }`. */
  grants = []
  /** `{ id, tag }`, against the doctor. */
  refusals = []
  /** The rescuer's: `{ id, isFull }`. */
  emergency

  historyOf(name) {
    return this.versions.filter((each) => each.name === name)
  }

  get names() {
    return [...new Set(this.versions.map(({ name }) => name))]
  }

  /** An erasure of everything waits. */
  get isClosed() {
    return this.closings.some(({ names }) => names === undefined)
  }

  isWaiting(name) {
    return this.closings.some(
      ({ isErasure, names }) => isErasure && (names?.includes(name) ?? true),
    )
  }

  isLive(version) {
    return !version.isErased && !this.closings.some(({ versions }) => versions.includes(version))
  }

  add(labels, height) {
    const earlier = this.historyOf(labels.name)
    const version = { name: labels.name, number: earlier.length + 1, labels, height }
    for (const each of [...earlier, version]) each.newest = version
    this.versions.push(version)
    return version
  }

  relabel(labels, height) {
    const newest = this.historyOf(labels.name).at(-1)
    if (!newest.labels.internal) Object.assign(newest, { labels, height })
  }

  /** `names` is undefined for all records. */
  close(id, names, isErasure) {
    const versions = this.versions.filter(({ name }) => names?.includes(name) ?? true)
    this.closings.push({ id, isErasure, names, versions })
  }

  undo(closing, height) {
    this.closings = this.closings.filter((each) => each !== closing)
    for (const { newest } of closing.versions) newest.height = height
  }

  erase(names) {
    for (const each of this.versions) if (names.includes(each.name)) each.isErased = true
  }

  complete(closing) {
    this.closings = this.closings.filter((each) => each !== closing)
    this.erase(closing.names)
  }

  opens(reader, version) {
    if (reader === 'recovery') return !version.isErased
    if (!this.isLive(version) || version.labels.internal) return false
    const both = [version.labels, version.newest.labels]
    if (reader === 'rescuer') {
      const isOpen = ({ confidentiality, summary }) =>
        confidentiality === 'N' && (summary || this.emergency.isFull)
      return this.emergency !== undefined && both.every(isOpen)
    }
    if (reader !== 'doctor') return reader === 'patient'
    if (this.refusals.some(({ tag }) => both.some(({ tags }) => tags.includes(tag)))) return false
    return this.grants.some(({ level, tag }) =>
      both.every(
        ({ confidentiality, tags }) =>
          LEVELS.indexOf(confidentiality) <= LEVELS.indexOf(level) &&
          (tag === undefined || tags.includes(tag)),
      ),
    )
  }

  /** What a request for the chart opens. */
  read(reader, { names, classes = [], changedAfter = 0n } = {}) {
    return this.versions.filter(
      (each) =>
        (reader === 'recovery' || each === each.newest) &&
        (names?.includes(each.name) ?? true) &&
        (classes.length === 0 || classes.includes(each.labels.class)) &&
        each.height > changedAfter &&
        this.opens(reader, each),
    )
  }
}
