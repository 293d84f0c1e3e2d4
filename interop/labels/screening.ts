/**
 * Removes routine screening with a negative answer from the text of a note. Every word of such a
 * statement must be known, so an unclear one stays. The lists are model-labelled.
 *
 * The constants are a small grammar. Each is a piece of a regular expression, and they add up to
 * `NEGATIVE_STATEMENT`.
 */

/** Turns a list of patterns between commas into a pattern that matches any one of them. */
const anyOf = (list: string): string => `(?:${list.trim().split(/,\s+/).join('|')})`

/** What everybody is asked. A test for HIV or for drugs tells something whatever its result. */
const TOPIC = anyOf(`(?:intimate.partner|domestic|partner|family) (?:violence|abuse), ipv, dv,
  (?:(?:physical|sexual|emotional|verbal|elder|child) )?abuse, violence, depression, anxiety,
  (?:depressed|low) mood, depressed, depressive symptoms, anhedonia, panic attacks, hallucinations,
  (?:suicidal|homicidal)(?: ideations?| thoughts)?, suicidality, suicide(?: risk)?, self.harm,
  (?:substance|drug|alcohol|etoh) (?:use|abuse|misuse), unhealthy alcohol use, use of alcohol, etoh,
  (?:illicit|illegal|recreational|street|iv|intravenous) drugs?(?: use)?, (?:marijuana|cannabis)(?: use)?`)
/** Screening questionnaires. */
const TOOL = anyOf('phq(?:.?[29])?, gad.?[27], audit.c, dast(?:.?10)?, hark, hits, c.ssrs')
/** Items that are not sensitive, but stand in the same lists. */
const ORDINARY = anyOf(`tobacco(?: use)?, alcohol, drugs, smoking, vaping, fevers?, chills, down,
  (?:(?:chest|abdominal|back|joint) )?pain, cough, nausea, vomiting, headaches?, dizziness, fatigue,
  insomnia, shortness of breath, palpitations, weight loss, falls, neglect, hopeless, si, hi, plan, intent`)
/** Words that may come before an item, as in "any history of". */
const FILLER =
  anyOf(`any, an?, current or past, past or present, ever, been, feeling, felt, experienc(?:ed|ing), us(?:e|ed|ing),
  (?:history|hx|signs|symptoms|evidence|thoughts|victim) of, concerns? (?:for|about|regarding)`)
/** One thing that is asked or denied, such as "any history of depression". */
const ITEM = `(?:${FILLER} ){0,4}(?:${TOPIC}|${TOOL}|${ORDINARY})`
/** Up to 13 items, with the given pattern between them. */
const listOf = (between: string): string => `${ITEM}(?:(?:${between})${ITEM}){0,12}`
/** Items joined by commas, "and", "or" or slashes. `PAIR` allows no commas. */
const LIST = listOf(',? (?:n?or|and) |, | ?/ ?')
const PAIR = listOf(' (?:n?or|and) | ?/ ?')
const SCREEN = anyOf('screen(?:ing|ed)?s?, questionnaire, assessment, asked')
/** Optional words before a screening, as in "the annual". */
const ROUTINE = '(?:(?:an?|the) )?(?:(?:routine(?:ly)?|annual|universal|standard) )?'
/** Optional words for the patient, as in "the patient also". */
const THE_PATIENT = '(?:(?:the )?(?:patient|pt|she|he|they) )?(?:also |was )?'
/** What was asked, as in "Routine screening for depression (PHQ-2) was done". */
const QUESTION = [
  // "Routine screening for"
  `${THE_PATIENT}${ROUTINE}(?:${SCREEN} (?:for|of|about) )?`,
  // "depression (PHQ-2)". Only the first item is required.
  `${PAIR}(?: \\(${ITEM}\\))?`,
  // "screening (procedure)"
  `(?: ${SCREEN})?(?: \\((?:${ITEM}|procedure)\\))?`,
  // "was done and"
  '(?: (?:was )?(?:done|performed|completed)(?: and)?)?',
].join('')
/** What stands between a question and its answer, as in ": " or " result was ". */
const ANSWER_LINK =
  '(?: today)?[ :=?(–—-]{1,4}(?:(?:result|score|answer):? )?(?:(?:was|is|were|of) )?'
/**
 * A negative answer. A bare "no" or "none" counts only after punctuation or a word for screening.
 */
const NEGATIVE_ANSWER = `(?:${[
  `${THE_PATIENT}(?:and )?denie[sd](?: it)?`,
  'negative|neg',
  `(?<=(?:${SCREEN}|violence).{1,40})no concerns`,
  'none reported',
  `(?<=(?:[:=?–—-]|${SCREEN}) ?)(?:none|never|no)`,
].join('|')})`
/** An optional heading, such as "Psych: " or "Depression screening: ". */
const HEADING = `(?:(?:psych|psychiatric|mental health|${QUESTION}(?<=${SCREEN}|\\)| use)): )?`
/** What introduces a list of denied items: "denies", "screening negative for", "does not use". */
const DENIAL = `(?:denie[sd]|(?:${ROUTINE}${SCREEN} (?:was )?)?negative (?:${SCREEN} )?for|does not use)`
/** The scores that their questionnaires call negative or minimal. */
const LOW_SCORE = `(?:(?:phq.?2|gad.?2|audit.c)${ANSWER_LINK}[0-2]|(?:phq.?9|gad.?7)${ANSWER_LINK}[0-4]|(?:hark|dast(?:.?10)?)${ANSWER_LINK}0)(?:/\\d\\d?)?`
/** Optional words after a statement, such as "today" or "reported". */
const QUALIFIER = '(?: (?:today|at home|reported|disclosed|identified|in the (?:past|last) year))?'
/** The forms of a negative statement, each under an example. */
const STATEMENT = [
  // "She denies depression, anxiety and drug use"
  `${THE_PATIENT}${DENIAL} ${LIST}`,
  // "No depression or anxiety". "No fever, depression" may list a diagnosis, so commas need an "or".
  `${THE_PATIENT}(?:reports |has )?no (?:${LIST},? n?or )?${listOf(' n?or |/')}`,
  // "Depression screening: negative"
  `${QUESTION}${ANSWER_LINK}${NEGATIVE_ANSWER}\\)?`,
  // "Negative depression screen"
  `negative ${PAIR} ${SCREEN}`,
  // "PHQ-2: 0 (negative)"
  `${LOW_SCORE}(?:,? \\(?negative\\)?)?`,
  // "Have you been feeling depressed? No"
  `(?:(?:with)?in the (?:past|last) year,? )?(?:do|have|are) you (?:${LIST}|(?:${FILLER} ){0,3}afraid of your partner(?: or ex.partner)?)${QUALIFIER}${ANSWER_LINK}${NEGATIVE_ANSWER}`,
  `${THE_PATIENT}feels safe`,
].join('|')
/** An optional aside, such as "(PHQ-2)" or "(feels safe at home)". */
const ASIDE = `(?: \\((?:${TOOL}|${LOW_SCORE}|${THE_PATIENT}feels safe${QUALIFIER})\\))?`
/** The end of the sentence, or the words that join the next statement. */
const STATEMENT_END = '(?:$|,? and |, | with a )'
/** One negative statement. The pattern is sticky: it matches only at its `lastIndex`. */
const NEGATIVE_STATEMENT = new RegExp(
  `${HEADING}(?:${STATEMENT})${QUALIFIER}${ASIDE}${STATEMENT_END}`,
  'iy',
)
/** Words that cast doubt on a negative answer, in its own statement or the next. */
const DOUBT = new RegExp(
  `\\b${anyOf(`but\\b, however, (?:al)?though, despite, except, suspect, suspicio, bruis, inconsistent, declined,
  positive(?! for), endors, admits, last (?:use|drink), quit\\b(?! smoking| tobacco),
  (?:wife|husband|partner|mother|father|family) (?:reports|says|states)`)}`,
  'i',
)
/** Signs of danger, which keep a negative answer within `ALARM_REACH` sentences on either side. */
const ALARM =
  /\b(?:bruise|fearful|unreliable|relapse|sober|unsafe|not (?:feel )?safe|safe at home\W+no\b(?! \w))/i
const ALARM_REACH = 2
/** A form's other box, or a table's next column. */
const SECOND_ANSWER = /^\W*(?:x\W+)?(?:yes\b|false\b|\d\d?(?:\/\d\d)?(?:\s*$| (?:in|on|today)\b))/i
/**
 * A line goes on if the next begins in lower case, or holds only the answer, as a table's cell
 * does.
 */
const WRAP = /\n(?=[a-z]|(?:(?:No|None|Never|Negative|NEGATIVE|Denie[sd])\.?|\d)(?:\n|$))/g
const BULLET_OR_FULL_STOP = /^[-*• ]+|[.;\s]+$/g
/** A longer sentence stays as it is. */
const SENTENCE_CHARS_MAX = 300

/** Whether the rest of a sentence consists only of negative screening statements. */
function isNegativeFrom(sentence: string, start: number): boolean {
  NEGATIVE_STATEMENT.lastIndex = start
  // Each match moves `lastIndex` on to the next statement.
  while (NEGATIVE_STATEMENT.test(sentence)) {
    if (NEGATIVE_STATEMENT.lastIndex === sentence.length) return true
  }
  return false
}

/** Returns a note without its clearly negative screening statements. */
export function withoutNegativeScreening(text: string): string {
  const lines = text.replace(/\s+/g, (spaces) => (/[\r\n]/.test(spaces) ? '\n' : ' '))
  // A wrapped line is marked with \r, so that it does not end its sentence.
  const sentences = lines.replace(WRAP, '\r').split(/(?<=\n|[.;][ \r])/)
  return sentences.map((_, at) => searchedPartOf(sentences, at)).join('')
}

/**
 * Cuts the negative screening off the end of one sentence. What comes before it, such as "Social
 * history:", stays, and is judged like any other text.
 */
function searchedPartOf(sentences: readonly string[], at: number): string {
  const wholeSentence = sentences[at]!
  if (wholeSentence.length > SENTENCE_CHARS_MAX) return wholeSentence
  const sentence = wholeSentence.replaceAll('\r', ' ').replace(BULLET_OR_FULL_STOP, '')
  const clauseStarts = [0, ...[...sentence.matchAll(/[:,] /g)].map(({ index }) => index + 2)]
  const start = clauseStarts.find((each) => isNegativeFrom(sentence, each))
  if (start === undefined) return wholeSentence
  if (isInDoubt(sentence, sentences, at)) return wholeSentence
  return `${sentence.slice(0, start)}\n`
}

/**
 * Whether the negative sentence at position `at`, or the text around it, puts its answer in doubt.
 */
function isInDoubt(sentence: string, sentences: readonly string[], at: number): boolean {
  const nextSentence = sentences[at + 1] ?? ''
  if (DOUBT.test(`${sentence} ${nextSentence}`) || SECOND_ANSWER.test(nextSentence)) return true
  const nearbySentences = sentences.slice(Math.max(0, at - ALARM_REACH), at + ALARM_REACH + 1)
  return ALARM.test(nearbySentences.join(''))
}
