name: readmission
title: Readmission within 30 days
description: We count how often adults return to hospital within 30 days of their first stay.
sites: [1, 2, 3]
codeSets:
  - name: stay
    codes:
      - http://terminology.hl7.org/CodeSystem/v3-ActCode|IMP
      - http://terminology.hl7.org/CodeSystem/v3-ActCode|ACUTE
      - http://terminology.hl7.org/CodeSystem/v3-ActCode|NONAC
cohort:
  index: { event: visit, codeSet: stay, pick: first }
  ageMin: 18
  lacks:
    - { event: death, window: { anchor: end, to: 0 } } # died in hospital
columns:
  - { name: age, kind: age }
  - { name: sex, kind: sex }
  - name: readmitted
    kind: presence
    event: visit
    codeSet: stay
    window: { anchor: end, from: 0, to: 30 }
