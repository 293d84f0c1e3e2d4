/**
 * Words that occur in notes about a person, and seldom in the labels of a code system. The lists are
 * model-labelled. A word that is also a clinical abbreviation, such as "MS" or "ER", is left out.
 */
import { wordSet } from './words.ts'

/** Pronouns, finite verbs and references to time. One of them makes a phrase a narrative. */
export const NARRATIVE = wordSet(`
  she he her him hers herself himself they them we our my was were had been isn wasn didn doesn
  says said told tells asks wants thinks felt denies complains complained presents
  brought came comes went gone fell slipped tripped rang phoned called spoke saw met drove took
  arrived visited visiting accompanied escorted stays staying lived worked moved picked dropped
  please pls thanks yesterday today tomorrow tonight ago monday tuesday wednesday thursday friday
  saturday sunday christmas thanksgiving birthday aka named
  feels looks seems refuses keeps gets got goes takes thought knows began woke ran ate drank gave
  could would should might again nearby apparently reportedly since
  sie ihr ihre ihrem ihrer ihren sein seine seinem seiner ich wir ist wurde wird kam wohnt seit
  gestern heute gebracht gestürzt klagt bitte
  ella su fue está refiere acude vive cayó ayer hoy desde traída traído acompañada acompañado llamar
  elle depuis hier habite amené amenée tombé tombée adressé adressée
  ieri oggi caduta caduto abita sua suo ela foi ontem hoje mora caiu seu
  hij zij zijn heeft werd woont gisteren gevallen sinds hon hennes igår wczoraj mieszka jej jego dün
  она он его её был была упал упала вчера сегодня живёт жалуется
`)

/** Words of everyday speech. A label seldom has two different ones. */
export const COLLOQUIAL = wordSet(`
  the a an is are has have will can cannot does did be been it its this that there but so because
  when while after until if then now still just very also about next near up out off over well fine
  better worse new needs reports states started stopped noticed noted tried getting doing feeling
  going advised informed aware requested refused declined patient pt wife husband son daughter
  mother father friend neighbour neighbor morning evening night days weeks two three
`)

export const TITLES = wordSet(`
  dr drs mr mrs ms miss mx prof professor doctor nurse sir rev officer herr herrn frau sr sra srta
  señor señora doña dra mme mlle madame monsieur docteur dott dottor signor signora dhr mevr mevrouw
  pani доктор врач
`)

/** Words that a person's name or a place often follows. */
export const INTRODUCERS = wordSet(`
  by per w st from at near with to in for via of cc attn ask call ring tell see contact name pt patient
  wife husband spouse partner son daughter dtr mother father mum mom dad sister brother aunt uncle
  niece nephew cousin grandson granddaughter grandmother grandfather friend boyfriend girlfriend
  neighbour neighbor carer caregiver guardian landlord employer gp pcp rn nok
  tochter sohn ehefrau ehemann nachbar nachbarin hija hijo esposa esposo vecina vecino fille fils
  voisin voisine figlia figlio moglie marito filha filho dochter zoon
`)

/** A name before one of these is an eponym, as in "Charles Bonnet syndrome". */
export const EPONYM_HEADS = wordSet(`
  disease syndrome disorder sign reflex palsy lymphoma sarcoma tumor tumour
  anomaly deformity malformation dystrophy virus encephalitis test score scale index
  stain method procedure operation repair catheter drain tube cell cells body bodies protein antigen
  antibody type classification criteria inventory questionnaire esophagus oesophagus gland duct
  tendon smear wort breed strain ab ag formula
`)

/** Common names that are no English words. Some would pass for medical terms by their endings. */
export const NAMES = wordSet(`
  aaron abdul adam ahmed aisha alan albert alex alexander ali alice alicia amanda amelia amy andrea
  andrew angela ann anna anne anthony antonio arthur ashley barbara ben benjamin betty bob brenda
  brian carlos carmen carol caroline catherine charles charlotte chris christine christopher claire
  claudia cynthia daniel david deborah dennis diana diane donald donna dorothy edward elena
  elizabeth emily emma eric fatima fiona francisco fred gary george gloria hannah hans harry helen
  henry ian isabel ivan jack jacob jacqueline james jane janet jason jean jeffrey jennifer jessica
  jim joan joe john jonathan jorge jose joseph josephine joshua juan judith julia julie karen kate
  katherine kenneth kevin laura linda lisa lucia lucy luis margaret maria marie martha martin mary
  matthew melissa michael michelle miguel mike mohammed muhammad nancy natalia nicholas nicole olga
  oliver olivia omar pamela patricia patrick paul pauline pedro peter priya rachel raj rebecca
  richard robert ronald ruth ryan samuel sandra sara sarah sharon sofia sophia sophie stephanie
  stephen steve steven susan sylvia teresa thomas timothy tom tony victoria walter william
  anderson chen davis garcia gonzalez hernandez johnson jones khan kim kumar lee lopez martinez
  miller moore nguyen patel perez rodriguez sanchez singh smith taylor thompson wang williams zhang
`)

/** Names that are also words. They count only beside another possible name. */
export const WORD_NAMES = wordSet(`
  amber april art bill chase cliff crystal daisy dawn dean don drew earl faith frank georgia grace
  grant guy hazel heather holly hope iris ivy jordan joy june lily mark max may olive pat pearl penny
  rob robin rose ruby sandy sue summer violet will
  baker banks bell berry bird bishop black brooks brown burns bush butler carpenter carter cook
  cooper farmer fields fisher ford foster fox gray green hall hill hunt hunter king knight lane long
  marsh mason mills page park parker porter potter price reed rice rivers stone turner walker ward
  washington waters weaver wells west white wolf wood woods young
`)
