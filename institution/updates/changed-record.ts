/** A record that an update has changed, with the draft of its new version. */
import type { KnownRecord } from './working-view.ts'
import type { ResourceDraft } from '../writes/pack-import.ts'

export type ChangedRecord = KnownRecord & { readonly draft: ResourceDraft }
