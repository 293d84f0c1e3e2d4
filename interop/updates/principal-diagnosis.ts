/** The category of a visit's principal diagnosis (DG1-15), which release 0.5.0 did not store. */
import { listOf } from '../../clinical/json.ts'
import { isEqual } from './elements.ts'
import type { Resource } from './view.ts'

export const PRINCIPAL_CATEGORY = {
  coding: [{ system: 'http://snomed.info/sct', code: '8319008', display: 'Principal diagnosis' }],
}

export const withoutPrincipalCategory = ({ category }: Resource): Resource => ({
  category: category && listOf(category).filter((each) => !isEqual(each, PRINCIPAL_CATEGORY)),
})
