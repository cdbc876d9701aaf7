# Puts the files of host_vars in place. The later steps reload or restart the units that read them.
# One call for all files. The module `copy` alone would take two for each, also when nothing differs.
- name: Look at the files on the machine
  ansible.builtin.command:
    argv: "{{ ['sh', '-c', script, 'look'] + (hagen_vault_files + hagen_files) | map(attribute='dest') | list }}"
  vars:
    script: |
      for file; do
        if [ -f "$file" ]; then echo "$file $(stat -L -c '%U %G 0%a' "$file") $(sha256sum <"$file")"; fi
      done
  register: hagen_found
  check_mode: false
  changed_when: false
  no_log: true

- name: Choose the files that differ
  ansible.builtin.set_fact:
    # The first word keeps the text from being empty, which Ansible would turn into null.
    hagen_differing: |
      files:
      {% set vault = (hagen_vault | default({})).get(inventory_hostname, {}) %}
      {% for file in hagen_vault_files + hagen_files %}
      {% set text = lookup('file', playbook_dir ~ '/../' ~ file.src, rstrip=false) if file.src is defined else vault[file.dest] | b64decode %}
      {% if [file.dest, file.owner, file.group, file.mode, text | hash('sha256')] | join(' ') not in hagen_found.stdout %}
      {{ file.dest }}
      {% endif %}
      {% endfor %}
  no_log: true

- name: Read the passwords and authorities that are in use
  ansible.builtin.slurp:
    src: "{{ item.dest }}"
  loop: "{{ hagen_vault_files | selectattr('keeps') | selectattr('dest', 'in', hagen_differing.split()) | selectattr('dest', 'in', hagen_found.stdout.split()) | list }}"
  register: hagen_present
  no_log: true
  when: not hagen_replace_secrets | default(false) | bool

- name: Compare them with the vault
  ansible.builtin.set_fact:
    hagen_lost: |
      {% for file in hagen_present.results | default([]) if file.content is defined %}
      {% if file.content | b64decode | regex_findall(file.item.keeps) | difference(hagen_vault[inventory_hostname][file.item.dest] | b64decode | regex_findall(file.item.keeps)) %}
      {{ file.item.dest }}
      {% endif %}
      {% endfor %}
  no_log: true

# The servers still use the old values. New files would lock the members out at their next start.
- name: Keep the passwords and authorities that are in use
  ansible.builtin.fail:
    msg: "The vault would remove or change a password or an authority in {{ hagen_lost.split() | join(', ') }}. See 'Other passwords' in README.md."
  when: hagen_lost | default('', true) | trim | length > 0

- name: Install the files of the vault
  ansible.builtin.copy:
    content: "{{ hagen_vault[inventory_hostname][item.dest] | b64decode }}"
    dest: "{{ item.dest }}"
    owner: "{{ item.owner }}"
    group: "{{ item.group }}"
    mode: "{{ item.mode }}"
  loop: "{{ hagen_vault_files | selectattr('dest', 'in', hagen_differing.split()) | list }}"
  loop_control:
    label: "{{ item.dest }}"
  diff: false

- name: Install the rendered files
  ansible.builtin.copy:
    src: "{{ playbook_dir }}/../{{ item.src }}"
    dest: "{{ item.dest }}"
    owner: "{{ item.owner }}"
    group: "{{ item.group }}"
    mode: "{{ item.mode }}"
  loop: "{{ hagen_files | selectattr('dest', 'in', hagen_differing.split()) | list }}"
  loop_control:
    label: "{{ item.dest }}"
