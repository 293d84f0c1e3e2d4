/**
 * Decides when the custodian deals its search keys again.
 *
 * To deal the keys is to split them into shares for the nodes, and a survey asks the nodes whether
 * they still have theirs.
 */
import type { Logger } from '../../primitives/ports.ts'
import { HOUR_MS } from '../../primitives/time.ts'
import type { IndexWriter } from './index-writer.ts'
import type { KeySurvey } from './key-survey.ts'

/** A holder that always claims to have lost its shares must not fill the ledger with dealings. */
const DEALINGS_PER_HOUR_MAX = 10

export interface KeyDealerParts {
  readonly writer: IndexWriter
  /** Runs `work` while no other step of the writer runs. */
  readonly runStep: <T>(work: () => Promise<T>) => Promise<T>
  readonly logger: Logger
}

export class KeyDealer {
  readonly #writer: IndexWriter
  readonly #runStep: KeyDealerParts['runStep']
  readonly #logger: Logger
  /** The times of the dealings that count towards `DEALINGS_PER_HOUR_MAX`. */
  #dealingTimesMs: number[] = []

  constructor({ writer, runStep, logger }: KeyDealerParts) {
    this.#writer = writer
    this.#runStep = runStep
    this.#logger = logger
  }

  /** Deals the keys for a planned change of members. Returns what the change must still wait for. */
  prepareForPlan(): Promise<string | undefined> {
    // As a step, so that no dealing from before the vote is still on its way to the ledger.
    return this.#runStep(async () => {
      const survey = await this.#writer.survey()
      if (survey === undefined || survey.isReady) return undefined
      await this.#dealIfDue(survey)
      return 'the search keys have not reached every node that stays'
    })
  }

  /** Asks the nodes for their shares, and deals the keys if a node or the name key needs it. */
  async checkHolders(): Promise<void> {
    if (this.#writer.row === undefined) return
    const survey = await this.#writer.survey()
    if (survey?.lacksNameKey) await this.#runStep(() => this.#writer.addNameKey())
    if (!survey?.isDue) return
    // The step before this one may be a dealing, so the voters are asked again.
    await this.#runStep(async () => this.#dealIfDue(await this.#writer.survey()))
  }

  /**
   * Deals the keys again if the survey calls for it, within the hourly limit. A dealing that
   * follows from a vote (`isOutdated`) is not limited, because no single holder can cause it.
   */
  async #dealIfDue(survey: KeySurvey | undefined): Promise<void> {
    if (!survey?.isDue) return
    const now = performance.now()
    this.#dealingTimesMs = this.#dealingTimesMs.filter((atMs) => now - atMs < HOUR_MS)
    if (!survey.isOutdated && this.#dealingTimesMs.length >= DEALINGS_PER_HOUR_MAX) return
    const hasDealt = await this.#writer.redeal(survey)
    if (!hasDealt) return
    this.#dealingTimesMs = survey.isOutdated ? [] : [...this.#dealingTimesMs, now]
    this.#logger.info({}, 'the search keys were dealt again')
  }
}
