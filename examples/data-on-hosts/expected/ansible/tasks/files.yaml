# Puts the files of host_vars in place. The later steps reload or restart the units that read them.
- name: Read the passwords and authorities that are in use
  ansible.builtin.slurp:
    src: "{{ item.dest }}"
  loop: "{{ hagen_vault_files | selectattr('guarded') | list }}"
  register: hagen_present
  failed_when: false
  no_log: true
  when: not hagen_replace_secrets | default(false) | bool

- name: Compare them with the vault
  ansible.builtin.set_fact:
    hagen_lost: |
      {% for file in hagen_present.results if file.content is defined %}
      {% if (file.content | b64decode).splitlines() | select | difference((hagen_vault[inventory_hostname][file.item.dest] | b64decode).splitlines()) %}
      {{ file.item.dest }}
      {% endif %}
      {% endfor %}
  no_log: true

# The servers still use the old values. New files would lock the members out at their next start.
- name: Keep the passwords and authorities that are in use
  ansible.builtin.fail:
    msg: "The vault would remove or change a line of {{ hagen_lost.split() | join(', ') }}. See 'Other passwords' in README.md."
  when: hagen_lost | default('', true) | trim | length > 0

- name: Install the files of the vault
  ansible.builtin.copy:
    content: "{{ hagen_vault[inventory_hostname][item.dest] | b64decode }}"
    dest: "{{ item.dest }}"
    owner: "{{ item.owner }}"
    group: "{{ item.group }}"
    mode: "{{ item.mode }}"
  loop: "{{ hagen_vault_files }}"
  loop_control:
    label: "{{ item.dest }}"
  diff: false
  register: hagen_from_vault

- name: Install the rendered files
  ansible.builtin.copy:
    src: "{{ playbook_dir }}/../{{ item.src }}"
    dest: "{{ item.dest }}"
    owner: "{{ item.owner }}"
    group: "{{ item.group }}"
    mode: "{{ item.mode }}"
  loop: "{{ hagen_files }}"
  loop_control:
    label: "{{ item.dest }}"
  register: hagen_from_tree

- name: Remember what a real run would change
  ansible.builtin.set_fact:
    hagen_would_change: "{{ (hagen_from_vault.results + hagen_from_tree.results) | select('changed') | map(attribute='item.dest') | list }}"
  when: ansible_check_mode
