import type * as en from '../sharing.ts'
import { counted, roleName } from './common.ts'

const sentence = (words: string): string => `${words.charAt(0).toUpperCase()}${words.slice(1)}.`

export const text: typeof en.text = {
  title: 'Compartir',
  lead: 'Usted elige quién puede leer sus registros. Puede dejar de compartir cuando quiera.',
  share: 'Compartir mis registros',
  nobody: 'No comparte con nadie',
  limited: {
    list: 'Esta lista muestra solo lo que permite su nivel de acceso. Todas las personas con su nivel ven esta nota.',
    stop: 'Esto detiene solo lo que usted puede ver. Si se comparte algo por encima de su nivel, eso continúa.',
    save: 'Si hay algo compartido o negado por encima de su nivel, también sigue vigente.',
  },
  unread: (places) => `No pudimos consultar a ${places}. Puede faltar alguien en esta lista.`,
  suspended: (places) =>
    `Su cuenta en ${places} está suspendida. Hasta que vuelva a estar activa, lo que comparte en esta lista no abre nada allí. Solo puede dejar de compartir. Pueden faltar algunos nombres.`,
  change: 'Cambiar',
  changeFor: (name) => `Cambiar lo que puede ver ${name}`,
  covers: (places) => `Incluye sus registros en ${places}.`,
  restriction: {
    paused: (places) =>
      `Este permiso está en pausa en ${places} porque pudo darse desde un teléfono perdido. Ahora no abre nada, pero puede reanudarse. Deténgalo si no lo quiere, o pulse «Cambiar» y revise cada opción para compartir de nuevo ahora.`,
    void: (places) =>
      `Este permiso ya no abre nada en ${places} porque se cerró el acceso de quien lo dio. Para compartir de nuevo, pulse «Cambiar» y revise cada opción.`,
    cappedAtN: (places) =>
      `Este permiso solo abre los registros ordinarios en ${places} porque quien lo dio tenía un acceso limitado.`,
    cappedAtR: (places) =>
      `Este permiso no abre los registros más privados en ${places} porque quien lo dio tenía un acceso limitado.`,
  },
  wasSetUp: (terms) => `Se había definido así: «${terms}»`,
  missing: (places) => `No incluye sus registros en ${places}.`,
  extend: 'Usarlo en todos mis hospitales',
  extended: 'Listo. Ya incluye todos sus hospitales.',
  refusalsLead:
    'Una prohibición tiene prioridad sobre todo lo que comparte. En una emergencia, puede no valer si no nombra a ese médico o las emergencias.',
  repeats: {
    closed:
      'Si un registro queda cerrado, también queda cerrado el mensaje o resumen del hospital en el que llegó.',
    otherWords:
      'Una carta, un documento escaneado o un mensaje antiguo aún puede mencionar lo que usted mantiene cerrado.',
    notYet:
      'Las cartas y los mensajes del hospital pueden repetir sus otros registros. Por ahora, quien pueda leer sus documentos podría ver allí lo que usted prohibió o dejó fuera.',
  },
  refusal: 'Una prohibición',
  several: 'Varias personas',
  anyone: 'Todo el personal',
  inEmergency: 'El personal en una emergencia',
  unnamed: 'Alguien sin nombre en la lista',
  wholeInstitution: 'El personal que trabaja allí',
  roleAt: (role, place) => `${role} en ${place}`,
  worksAt: (place) => `En ${place}`,
  appAt: (place) => `Una aplicación, conectada a través de ${place}`,
  findNames: 'Consultar qué incluye',
  findNamesHint: 'Esto lee sus registros, así que aparece en su actividad.',
  namesUnknown: 'No pudimos identificar todo. Aun así puede dejar de compartir.',

  stop: 'Dejar de compartir',
  stopWith: (name) => `Dejar de compartir con ${name}`,
  stopQuestion: (name) => `¿Dejar de compartir con ${name}?`,
  stopEffect: 'Se aplica de inmediato en todos sus hospitales.',
  cannotTakeBack: 'Lo que ya se leyó o se guardó no se puede retirar.',
  mayStillRead: (names) =>
    `Quizá aún pueda leer sus registros, porque usted también comparte con: ${names}.`,
  stopYes: 'Sí, dejar de compartir',
  stopping: 'Guardando…',
  stopped: (name) => `Ya no comparte con ${name}.`,
  carried: {
    exact:
      'El hospital conservó esto de sus registros anteriores. Lo que rechaza sigue vigente. No da ningún acceso nuevo.',
    widened:
      'Vuelva a decidir. El hospital conservó esto de sus registros anteriores, pero ya no sabe a qué tipos se refería. Por eso cierra más de lo que eligió, y puede que un límite a lo que se guarda no valga. Tome su decisión de nuevo y después quite esta.',
  },
  limits: {
    title: 'Límites que siguen vigentes',
    lead: 'Al dejar de compartir, lo que estaba cerrado sigue así hasta el último día previsto, salvo que usted lo comparta. Si quita los límites, otros podrían ver más.',
    said: (terms) => `Esto ya no se comparte. Decía: “${terms}”`,
    lift: (name) => `Quitar los límites para ${name}`,
    lifted: 'Se quitaron los límites.',
  },
  lift: 'Quitar esta prohibición',
  liftQuestion: '¿Quitar esta prohibición?',
  liftEffect: 'Quien pueda leer sus registros podría ver lo que estaba cerrado.',
  liftYes: 'Sí, quitarla',
  lifted: 'Se quitó la prohibición.',
  unfinished: (places) => `Esto no se completó en ${places}.`,
  finishedAt: (places) => `Se completó en ${places}.`,
  noteMissing: 'Tiene acceso allí, pero quizá aún no vea el nombre de usted en la lista.',
  noTagKey:
    'Este dispositivo no puede elegir tipos de registro ni temas allí. Use otro dispositivo o comparta sin elegirlos.',

  kinds: {
    results: 'resultados de pruebas',
    medicines: 'medicamentos',
    conditions: 'problemas de salud',
    allergies: 'alergias',
    vaccinations: 'vacunas',
    visits: 'consultas y tratamientos',
    documents: 'cartas y documentos',
    personal: 'datos personales',
  },
  topics: {
    'mental-health': 'salud mental',
    'reproductive-health': 'embarazo y salud sexual',
    sti: 'infecciones de transmisión sexual',
    hiv: 'VIH',
    'substance-use': 'consumo de alcohol y drogas',
    violence: 'violencia o abuso',
    genetics: 'genes y enfermedades hereditarias',
  },
  categories: {
    HIV: 'VIH',
    STD: 'infecciones de transmisión sexual',
    SUD: 'consumo de alcohol y drogas',
    ETHUD: 'consumo de alcohol',
    OPIOIDUD: 'consumo de opioides',
    MH: 'salud mental',
    PSY: 'enfermedades mentales',
    COGN: 'memoria y aprendizaje',
    SEX: 'embarazo y salud sexual',
    PREGNANT: 'embarazo',
    SDV: 'violencia o abuso',
    GDIS: 'genes y enfermedades hereditarias',
    SCA: 'anemia falciforme',
  },
  purposes: {
    TREAT: 'su atención médica',
    HRESCH: 'investigación',
    PUBHLTH: 'salud pública',
    PATRQT: 'su propio uso',
  },

  staffOf: (place) => `el personal de ${place}`,
  mayCopy: (place, day) =>
    `Un responsable de privacidad de ${place} puede copiar todos sus registros para usted, hasta el ${day}. Esto no da acceso al resto del personal.`,
  canReadAll: (who) => sentence(`${who} puede leer todos los tipos de registro`),
  canRead: (who, kinds) => sentence(`${who} puede leer sus ${kinds}`),
  noTopics: 'Los temas delicados siguen cerrados.',
  allTopics: 'Incluye todos los temas delicados.',
  someTopics: (topics) => `Incluye ${topics}. Los demás temas delicados siguen cerrados.`,
  unsorted: 'Incluye archivos privados sin tema, como documentos escaneados.',
  included: (n) => `Como excepción, puede leer ${counted(n, 'registro')} que usted eligió.`,
  renewals:
    'Una receta renovada es un registro nuevo y no entra en esa excepción. Después de cada renovación, cambie lo que comparte para incluirla.',
  whyAndWhen: (purpose, day) => `Es para ${purpose}, hasta el ${day}.`,

  rule: {
    // Impersonal, because `who` can be one person or several.
    main: (who, can, rest) => sentence(permission(who, can, rest)),
    exception: (who, can, rest) => `Pero ${permission(who, can, rest)}.`,
    can: 'se permite',
    cannot: 'se prohíbe',
    they: 'esas personas',
    anyone: 'todo el personal',
    nobody: 'nadie',
    person: (name, place) => `${name} (${place})`,
    group: (place) => `un equipo de ${place}`,
    role: (role) => `cualquier ${roleName(role).toLowerCase()}`,
    anonymous: (role) => `cualquier ${roleName(role).toLowerCase()} (usted no verá el nombre)`,
    specialty: (field) => `el personal de ${SPECIALTIES[field] ?? field}`,
    actions: {
      query: 'ver una lista de',
      read: 'leer',
      write: 'cambiar',
      append: 'agregar datos a',
      export: 'exportar',
      reshare: 'reenviar',
      decrypt: 'desbloquear',
      collect: 'guardar',
    },
    use: 'usar',
    records: 'sus registros',
    these: 'estos registros',
    limited: (records, limits) => `${records} ${limits}`,
    ofKind: (kinds) => `que sean ${kinds}`,
    about: (topics) => `sobre ${topics}`,
    otherTopic: 'un tema privado',
    coded: (codes) => `con el código médico ${codes}`,
    byAuthor: 'de un autor que usted eligió',
    chosen: 'que usted eligió',
    unknown: 'de un tipo que este dispositivo no puede identificar',
    classes: {
      clinical: 'de atención médica',
      summary: 'resúmenes',
      imaging: 'imágenes',
      device: 'de aparatos',
      claim: 'facturas',
      research: 'de investigación',
      genomic: 'pruebas genéticas',
    },
    levels: {
      U: 'públicos',
      L: 'apenas privados',
      M: 'algo privados',
      N: 'comunes',
      R: 'delicados',
      V: 'muy delicados',
    },
    notVerySensitive: 'Incluye temas delicados, pero no los más delicados, como el VIH.',
    dated: (period) => `con fecha ${period}`,
    from: (day) => `desde el ${day}`,
    until: (day) => `hasta el ${day}`,
    noEnd: 'sin fecha de fin',
    purpose: (purposes) => `para ${purposes}`,
    anyPurpose: 'sea cual sea el motivo',
    localPurpose: 'un fin especial, como un estudio',
  },
}

const permission = (who: string, can: string, rest: string): string =>
  who === text.rule.nobody
    ? `nadie puede ${rest}`
    : `${can} ${`a ${who}`.replace(/^a el /, 'al ')} ${rest}`

const SPECIALTIES: Readonly<Record<string, string>> = {
  'general practice': 'medicina general',
  'internal medicine': 'medicina interna',
  surgery: 'cirugía',
  paediatrics: 'pediatría',
  psychiatry: 'psiquiatría',
  gynaecology: 'ginecología',
  cardiology: 'cardiología',
  oncology: 'oncología',
  neurology: 'neurología',
  radiology: 'radiología',
  anaesthesiology: 'anestesiología',
  'emergency medicine': 'emergencias',
  dermatology: 'dermatología',
  ophthalmology: 'oftalmología',
  orthopaedics: 'ortopedia',
  urology: 'urología',
  'laboratory medicine': 'laboratorio',
  genetics: 'genética',
  'public health': 'salud pública',
  dentistry: 'odontología',
}
