import type * as en from '../ward-words.ts'

const TOPIC_HINTS = {
  N: 'Usted no puede compartir temas sensibles de esta persona.',
  R: 'Quedan cerrados salvo que los marque. Los registros más privados, como los del VIH, quedan cerrados aun así.',
  V: 'Quedan cerrados salvo que los marque. Una computadora clasifica los registros por temas, y puede omitir algunos.',
}

const LIMITED_SUMMARY = {
  none: {
    allergies: 'Su acceso puede ocultar alergias. Pregunte al equipo médico si hay alguna.',
    medicines: 'Su acceso puede ocultar medicamentos. Pregunte al equipo médico cuáles debe tomar.',
    problems:
      'Su acceso puede ocultar problemas de salud. Pregunte al equipo médico si hay alguno.',
    results: 'Su acceso puede ocultar resultados de pruebas.',
  },
  noVisits: 'Su acceso puede ocultar visitas',
  noDocuments: 'Su acceso puede ocultar documentos',
}

const capital = (words: string): string => words.charAt(0).toUpperCase() + words.slice(1)

export const wardWords: typeof en.wardWords = ({ name, level, isRestricted }) => ({
  home: {
    asks: (asker) => `${asker} pide ver los registros de ${name}`,
    notices: {
      emergency: `Se abrieron los registros de ${name} en una emergencia`,
    },
    access: `Quién puede ver los registros de ${name}`,
  },
  homeCards: {
    appointment: `Próxima cita de ${name}`,
    appointments: `Próximas citas de ${name}`,
    messages: `Mensajes para ${name}`,
    contact: { title: `Contacte con el hospital de ${name}` },
    rule: {
      consent: `Un médico necesita permiso para leer estos registros en Stele, también en el hospital de ${name}, salvo en una emergencia.`,
      forCare: `El personal de salud de cualquier hospital de esta red puede leer los registros comunes de ${name} para su atención, salvo que haya una negativa. Los registros delicados necesitan permiso, salvo lo permitido para una emergencia.`,
      forAll: `El personal y los sistemas de cualquier hospital de esta red pueden leer los registros comunes de ${name} por cualquier motivo que la red permita, salvo que haya una negativa. Los registros delicados necesitan permiso, salvo lo permitido para una emergencia.`,
    },
    nothingNew:
      level === 'V' && !isRestricted
        ? undefined
        : 'No hay nada nuevo que usted pueda ver desde su última visita.',
    health: `La salud de ${name}`,
    outageReads: (places) =>
      `En ${places} aún se puede leer lo que se guarda allí de ${name}, para seguir con su atención. Cada una de esas lecturas aparece en la actividad cuando vuelve la red.`,
    outageUnread: `No pudimos consultar quién puede leer el expediente de ${name} si la red no funciona.`,
    healthUnread: 'El resumen no está disponible ahora.',
  },
  records: {
    title: 'Registros',
    lead: (places) => `Registros de ${name} en ${places}.`,
    opening: `Abriendo los registros de ${name}…`,
    ownReason: 'Consultó los registros como representante',
  },
  requests: {
    lead:
      level === 'V'
        ? `Estas personas piden ver los registros de ${name}. Pedirlo no les da acceso.`
        : `Su nivel de acceso no muestra quién pide ver los registros de ${name}. Aun así puede compartirlos en Compartir.`,
    none: level === 'V' && !isRestricted ? undefined : 'No hay solicitudes que usted pueda ver',
    purposes: {
      TREAT: `La atención de ${name}`,
    },
  },
  sharing: {
    lead: `Usted elige quién puede leer los registros de ${name}. Puede dejar de compartir cuando quiera.`,
    share: `Compartir los registros de ${name}`,
    nobody: isRestricted
      ? 'Solo ve lo que compartió usted'
      : level === 'V'
        ? `Los registros de ${name} no se comparten con nadie`
        : 'No hay nada compartido que usted pueda ver',
    covers: (places) => `Esto abarca los registros de ${name} en ${places}.`,
    missing: (places) => `Esto no abarca los registros de ${name} en ${places}.`,
    extend: 'Usarlo también allí',
    extended: `Listo. Ahora abarca cada hospital donde actúa por ${name}.`,
    findNamesHint: `Esto lee los registros de ${name}, y aparece en la actividad.`,
    stopped:
      level === 'V' && !isRestricted
        ? undefined
        : (who) => `Ha dejado de compartir esto con ${who}.`,
    stopEffect: `Se detiene de inmediato en cada hospital donde actúa por ${name}.`,
    mayStillRead: (names) =>
      `Aún podrían leer los registros de ${name}, que también se comparten con: ${names}.`,
    liftEffect: `Quien pueda leer los registros de ${name} podrá ver lo que quedaba cerrado.`,
    noteMissing: `Tienen acceso allí, pero quizá aún no vean a ${name} en su lista.`,
    purposes: {
      TREAT: `la atención de ${name}`,
      PATRQT: `el uso personal de ${name}`,
    },
    canRead: (who, kinds) => `${capital(who)} puede leer estos datos de ${name}: ${kinds}.`,
    rule: {
      records: `los registros de ${name}`,
    },
  },
  steps: {
    tab: 'Compartir registros',
    everythingHint: level === 'N' ? 'Los temas sensibles quedan cerrados.' : undefined,
    topicsHint: TOPIC_HINTS[level],
    reason: `Solo pueden usar los registros de ${name} para esto`,
    purposes: {
      TREAT: [`Para la atención de ${name}`, 'Para darle tratamiento o una segunda opinión.'],
    },
    told: `Verán el nombre de ${name} en su lista.`,
    notTold: `A un hospital no se le envía el nombre. Su personal debe buscar a ${name}.`,
    refused: {
      all: 'Esto se negó antes, y la negativa prevalece. No verán nada mientras siga vigente.',
      part: 'Parte de esto se negó antes, y la negativa prevalece. Esa parte queda cerrada.',
    },
    saving: 'Guardando…',
    done: `Los registros de ${name} están compartidos`,
    receipt: {
      given: (giver, moment) => `Otorgado por ${giver} en nombre de ${name} el ${moment}.`,
    },
  },
  summary: level !== 'V' || isRestricted ? LIMITED_SUMMARY : undefined,
  leftOut: {
    nothing: `Esto no deja fuera ninguna alergia ni medicamento actual de los registros de ${name}.`,
    risk: `Un médico que desconoce una alergia o un medicamento podría dañar a ${name}. No se le avisa de que falta algo.`,
    unchecked: (hospitals) =>
      `No pudimos revisar todos los registros de ${name} en ${hospitals}. Puede faltar una alergia o un medicamento: dígaselo usted al médico.`,
  },
  activity: {
    lead:
      level === 'V'
        ? `Quién ha pedido los registros de ${name}.`
        : `Quién ha leído los registros de ${name} mediante algo compartido que usted puede ver. Se omiten otras consultas, como las de una emergencia.`,
    sealedReason: 'Usted no puede ver su motivo.',
    showOwn: 'Mostrar también cuando los leí yo',
    nothing: isRestricted
      ? `No puede ver quién leyó los registros de ${name}`
      : 'No hay actividad de otras personas que mostrar',
    nothingLately: 'No hay actividad reciente de otras personas que mostrar',
    nothingHint:
      isRestricted || level !== 'V' ? '' : 'La actividad nueva aparece aquí de inmediato.',
    you: name,
    capacities: {
      guardian: ` como contacto de emergencia de ${name}`,
      representative: ` en nombre de ${name}`,
      family: ` en nombre de ${name}`,
    },
    claims: {
      guardian: `, diciendo que actúa por ${name},`,
      representative: `, diciendo que actúa por ${name},`,
      family: `, diciendo que actúa por ${name},`,
    },
    denied: (who, verb, why) =>
      `${who} pidió ${verb} los registros de ${name}${why} y no obtuvo nada.`,
    allowed: (who, verb, why) =>
      `${who} tenía permiso para ${verb} los registros de ${name}${why}.`,
    foundYou: (who, why) => `${who} buscó a ${name}${why}. No se abrió ningún registro.`,
  },
  entry: {
    sealedReason: 'Usted no puede ver su motivo.',
    showTitlesHint: `Esto lee los registros de ${name}, y aparece en la actividad.`,
    causes: {
      own: 'cada paciente puede leer siempre sus propios registros',
      consent: 'esto se compartió con esa persona',
      guardian: `los contactos de ${name} lo pidieron y nadie se opuso`,
      representative: `tiene derecho a actuar por ${name}`,
      'read-back': 'los sistemas del hospital que guarda los registros pueden usarlos',
      refusal: 'una negativa lo mantiene cerrado',
      'no-capacity': `no había emergencia ni tenía derecho a actuar por ${name}`,
      'subject-suspended': `la cuenta de ${name} estaba bloqueada`,
    },
  },
  emergency: {
    lead: `Prepárese para cuando ${name} necesite ayuda y usted no esté.`,
    card: 'Tarjeta de emergencia',
    cardDetail: `Ayuda a un médico a encontrar los registros de ${name}.`,
    cardLead: `Imprímala para que ${name} la lleve. Un médico la escanea para encontrar los registros.`,
    cardImage: `La tarjeta de emergencia de ${name}, con su código QR`,
    withName: 'Mostrar el nombre y la fecha de nacimiento',
    revealed: [
      'No contiene datos de salud ni contraseñas. Por sí sola no abre los registros.',
      `Abarca los hospitales donde actúa por ${name}, y muestra que esas cuentas son de una misma persona. No la divulgue.`,
    ],
    choicesLead: `En una emergencia, el personal de salud puede abrir los registros de ${name} durante 4 horas sin pedir permiso. Primero ve un resumen. Se le avisa a usted, y un responsable de privacidad revisa cada uso.`,
    refusing: `Si lo desactiva, los médicos no verán las alergias ni los medicamentos de ${name}, ni para salvarle la vida.`,
    current: 'Incluir todos los medicamentos actuales y un embarazo en curso',
    currentHint:
      'Los médicos ven el nombre del medicamento, sus notas y su motivo, como la depresión. Los más privados solo se abren si el médico pide el resto de los registros.',
    currentQuestion: `En una emergencia, ¿pueden los médicos ver todas las alergias de ${name}, sus medicamentos actuales con sus motivos y un posible embarazo? Puede salvar una vida, pero también revelar una enfermedad privada.`,
    saveChoices: `Guardar para ${name}`,
    saved: `Guardado para ${name}.`,
  },
})
