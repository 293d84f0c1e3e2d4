/**
 * Removes a pharmacy's standard warnings about alcohol and pregnancy before a medicine's text is
 * searched for sensitive words. They are printed for everybody, and say nothing of this patient.
 */

/**
 * A warning such as "Do not drink alcoholic beverages" or "Avoid the use of alcohol". It must end
 * its sentence, or go on with "when", "while", "with" or "during".
 */
const ALCOHOL =
  /\b(?:avoid|limit|do not|don['’]t|never)(?: (?:drink(?:ing)?|consum(?:e|ing)|take|use|mix))?(?:(?: this (?:drug|medicine|medication))? with)? (?:alcoholic (?:beverages?|drinks?)|(?:the )?use of alcohol)(?= ?(?:[.!<\r\n]|$)| (?:when|while|with|during) )/gi
/**
 * "Pregnant", "you are pregnant", "you think you may be pregnant", "planning to become pregnant".
 */
const PREGNANT =
  '(?:you )?(?:(?:are|become|(?:think you )?(?:may|might|could) (?:be|become)|(?:are )?(?:plan(?:ning)?|trying|intend) to (?:become|get)) )?pregnant'
/**
 * A warning such as "Do not take this drug if pregnant or breastfeeding". The condition must end
 * its clause, since "if pregnant again" tells of an earlier pregnancy.
 */
const IF_PREGNANT = new RegExp(
  String.raw`\b(?:do not|don['’]t|never|avoid|stop|tell|ask|consult|call)(?: (?:take|taking|use|using|this|drug|medicine|medication|your|a|doctor|pharmacist|or)){0,6} if ${PREGNANT}(?:(?:,|,? or) (?:${PREGNANT}|breast[- ]?feeding|nursing)){0,3}(?= ?(?:[.;!<\r\n]|$))`,
  'gi',
)

/** Removes only the warning's own words, so that a statement beside it still counts. */
export const withoutPharmacyWarnings = (text: string): string =>
  text.replace(ALCOHOL, ';').replace(IF_PREGNANT, ';')
