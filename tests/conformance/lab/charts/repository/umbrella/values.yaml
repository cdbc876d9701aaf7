orders:
  members: 2
