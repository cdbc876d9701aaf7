# One step of install.sh, which also serves machines without Ansible. It compares each unit with the files on the machine.
# A handler could not do that: it forgets its restart when a run is interrupted.
- name: "Step {{ hagen_step }}"
  ansible.builtin.script:
    cmd: "../global/machines/install.sh --machine {{ inventory_hostname }} --step {{ hagen_step }} {{ '--dry-run' if ansible_check_mode else '' }}"
  environment:
    HAGEN_PACKAGES: "{{ 'yes' if hagen_packages | default(true) | bool else 'no' }}"
    HAGEN_REPOSITORY: "{{ hagen_repository | default('') }}"
    HAGEN_REPOSITORY_KEY: "{{ hagen_repository_key | default('') }}"
    HAGEN_KEEP_UNITS: "{{ hagen_keep_units | default('') }}"
    HAGEN_WAIT: "{{ hagen_wait | default('') }}"
    HAGEN_WOULD_CHANGE: "{{ (hagen_differing | default('')).split() | join(' ') if ansible_check_mode else '' }}"
  # In check mode the script runs with --dry-run.
  check_mode: false
  register: hagen_result
  changed_when: "hagen_result.stdout is search('^(changed|would change): ', multiline=true)"

- name: Report the step
  ansible.builtin.debug:
    msg: "{{ hagen_result.stdout_lines | select | list }}"
  when: hagen_result.stdout | trim | length > 0
