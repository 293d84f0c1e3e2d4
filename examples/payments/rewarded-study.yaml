name: who-we-treat
title: The ages of our patients
description: We count patients by age and sex, to plan our clinics.
sites: [1, 2]
columns:
  - { name: age, kind: age }
  - { name: sex, kind: sex }
privacy:
  k: 3
reward:
  coins: 1000 # for each table, shared equally by its patients, up to the voted cap for each
