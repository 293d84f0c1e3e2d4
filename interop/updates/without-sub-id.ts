/** Reduces a converted result to that of release 0.5.0, which did not show its OBX-4. */
import { valuesAt } from '../../clinical/json.ts'
import { isSubIdExtension } from '../../clinical/sub-id.ts'
import type { Resource } from './view.ts'

export function withoutSubId(result: Resource): Resource {
  const others = valuesAt(result, 'extension').filter((each) => !isSubIdExtension(each))
  return { extension: others.length > 0 ? others : undefined }
}
