#include "bindings/keepalived/keywords.hpp"

#include <array>
#include <string>

namespace opshost::keepalived {

namespace {

/// Words with a blank on both sides of each. They are those of keepalived 1.2.13 to 2.4.3, so that a file for a newer
/// or older version has no false alarms.
using WordList = std::string_view;

bool has_word(WordList list, std::string_view word) {
  return !word.empty() && !word.contains(' ') && list.contains(' ' + std::string(word) + ' ');
}

constexpr WordList kTopKeywords =
    " SSL bfd_instance child_wait_time garp_group global_defs instance interface_up_down_delays "
    "linkbeat_interfaces linkbeat_use_polling namespace_with_ipsets net_namespace net_namespace_ipvs "
    "static_ipaddress static_routes static_rules track_file track_group use_pid_dir virtual_server "
    "virtual_server_group vrrp_instance vrrp_script vrrp_sync_group vrrp_track_file vrrp_track_process ";
constexpr WordList kGlobalKeywords =
    " bfd_cpu_affinity bfd_no_swap bfd_priority bfd_process_name bfd_rlimit_rtime bfd_rlimit_rttime "
    "bfd_rt_priority checker_cpu_affinity checker_log_all_failures checker_no_swap checker_priority "
    "checker_process_name checker_rlimit_rtime checker_rlimit_rttime checker_rt_priority config_save_dir "
    "data_use_instance dbus_no_interface_name dbus_service_name default_interface disable_local_igmp "
    "dynamic_interfaces enable_dbus enable_script_security enable_snmp_checker enable_snmp_keepalived "
    "enable_snmp_rfc enable_snmp_rfcv2 enable_snmp_rfcv3 enable_snmp_vrrp enable_traps "
    "fifo_write_vrrp_states_on_reload include_check iproute_etc_dir iproute_usr_dir json_dump_file "
    "json_version log_unknown_vrids lvs_flush lvs_flush_on_stop lvs_flush_onstop lvs_netlink_cmd_rcv_bufs "
    "lvs_netlink_cmd_rcv_bufs_force lvs_netlink_monitor_rcv_bufs lvs_netlink_monitor_rcv_bufs_force "
    "lvs_notify_fifo lvs_notify_fifo_script lvs_process_name lvs_sync_daemon lvs_timeouts max_auto_priority "
    "min_auto_priority_delay nftables nftables_counters nftables_ifindex nftables_ipvs "
    "nftables_ipvs_priority nftables_ipvs_start_fwmark nftables_priority no_checker_emails no_email_faults "
    "notification_email notification_email_from notify_fifo notify_fifo_script plugin_dir "
    "process_monitor_rcv_bufs process_monitor_rcv_bufs_force process_name process_names random_seed "
    "reload_check_config reload_file reload_repeat reload_time_file router_id rs_init_notifies script_user "
    "set_supplementary_groups shutdown_script shutdown_script_timeout smtp_alert smtp_alert_checker "
    "smtp_alert_vrrp smtp_connect_timeout smtp_helo_name smtp_server snmp_rs_stats_update_interval "
    "snmp_socket snmp_vs_stats_update_interval startup_script startup_script_timeout state_dump_file "
    "stats_dump_file tmp_config_directory umask use_symlink_paths v3_checksum_as_v2 vmac_addr_prefix "
    "vmac_prefix vrrp_check_unicast_src vrrp_cpu_affinity vrrp_delay_after_boot vrrp_down_timer_adverts "
    "vrrp_garp_extra_if vrrp_garp_interval vrrp_garp_lower_prio_delay vrrp_garp_lower_prio_repeat "
    "vrrp_garp_master_delay vrrp_garp_master_refresh vrrp_garp_master_refresh_repeat vrrp_garp_master_repeat "
    "vrrp_gna_interval vrrp_higher_prio_send_advert vrrp_ipsets vrrp_iptables vrrp_lower_prio_no_advert "
    "vrrp_mcast_group4 vrrp_mcast_group6 vrrp_min_garp vrrp_netlink_cmd_rcv_bufs "
    "vrrp_netlink_cmd_rcv_bufs_force vrrp_netlink_monitor_rcv_bufs vrrp_netlink_monitor_rcv_bufs_force "
    "vrrp_no_swap vrrp_notify_fifo vrrp_notify_fifo_script vrrp_notify_priority_changes "
    "vrrp_owner_ignore_adverts vrrp_priority vrrp_process_name vrrp_rlimit_rtime vrrp_rlimit_rttime "
    "vrrp_rt_priority vrrp_rx_bufs_multiplier vrrp_rx_bufs_policy vrrp_skip_check_adv_addr "
    "vrrp_startup_delay vrrp_strict vrrp_version vrrp_vmac_garp_intvl ";
constexpr WordList kInstanceKeywords =
    " accept advert_int auth_hmac authentication check_unicast_src debug dont_track_primary "
    "down_timer_adverts garp_extra_if garp_lower_prio_delay garp_lower_prio_repeat garp_master_delay "
    "garp_master_refresh garp_master_refresh_repeat garp_master_repeat higher_prio_send_advert interface "
    "kernel_rx_buf_size linkbeat_use_polling lower_prio_no_advert lvs_sync_daemon_interface mcast_dst_ip "
    "mcast_src_ip native_ipv6 no_accept no_virtual_ipaddress nopreempt notify notify_backup notify_deleted "
    "notify_fault notify_master notify_master_rx_lower_pri notify_priority_changes notify_stop "
    "old_unicast_checksum owner_ignore_adverts preempt preempt_delay priority promote_secondaries "
    "skip_check_adv_addr smtp_alert state strict_mode thread_timer_expired timer_expired_backup track_bfd "
    "track_file track_interface track_process track_script track_src_ip unicast_fault_no_peer unicast_peer "
    "unicast_src_ip unicast_ttl use_ipvlan use_vmac use_vmac_addr v3_checksum_as_v2 version "
    "virtual_ipaddress virtual_ipaddress_excluded virtual_router_id virtual_routes virtual_rules "
    "vmac_garp_intvl vmac_xmit_base vrf ";
constexpr WordList kAuthenticationKeywords = " auth_pass auth_type ";
constexpr WordList kHmacKeywords = " active_key anti_replay key mode time_window ";
constexpr WordList kScriptKeywords = " fall init_fail interval rise script timeout user weight ";
constexpr WordList kGroupKeywords =
    " global_tracking group notify notify_backup notify_fault notify_master notify_priority_changes "
    "notify_stop smtp_alert sync_group_tracking_weight track_bfd track_file track_interface track_process "
    "track_script ";

// Keywords with a block whose statements are not checked.
constexpr WordList kTopLists =
    " SSL bfd_instance garp_group interface_up_down_delays linkbeat_interfaces static_ipaddress static_routes "
    "static_rules track_file track_group virtual_server virtual_server_group vrrp_track_file "
    "vrrp_track_process ";
constexpr WordList kGlobalLists = " notification_email ";
constexpr WordList kInstanceLists =
    " track_bfd track_file track_interface track_process track_script unicast_peer virtual_ipaddress "
    "virtual_ipaddress_excluded virtual_routes virtual_rules ";
constexpr WordList kGroupLists = " group track_bfd track_file track_interface track_process track_script ";

struct BlockWords {
  Block block;
  WordList keywords;
  WordList lists;
};
constexpr std::array<BlockWords, 7> kBlocks{{{Block::top, kTopKeywords, kTopLists},
                                             {Block::global_defs, kGlobalKeywords, kGlobalLists},
                                             {Block::vrrp_instance, kInstanceKeywords, kInstanceLists},
                                             {Block::authentication, kAuthenticationKeywords, ""},
                                             {Block::auth_hmac, kHmacKeywords, ""},
                                             {Block::vrrp_script, kScriptKeywords, ""},
                                             {Block::vrrp_sync_group, kGroupKeywords, kGroupLists}}};

struct NamedBlock {
  Block around;
  std::string_view keyword;
  Block block;
};
constexpr std::array<NamedBlock, 6> kNamedBlocks{{{Block::top, "global_defs", Block::global_defs},
                                                  {Block::top, "vrrp_instance", Block::vrrp_instance},
                                                  {Block::top, "vrrp_script", Block::vrrp_script},
                                                  {Block::top, "vrrp_sync_group", Block::vrrp_sync_group},
                                                  {Block::vrrp_instance, "authentication", Block::authentication},
                                                  {Block::vrrp_instance, "auth_hmac", Block::auth_hmac}}};

/// nullptr: its statements are not checked.
const BlockWords* words_of(Block block) {
  for (const auto& words : kBlocks) {
    if (words.block == block) return &words;
  }
  return nullptr;
}

}  // namespace

Block block_begun_by(Block around, std::string_view keyword) {
  for (const auto& named : kNamedBlocks) {
    if (named.around == around && named.keyword == keyword) return named.block;
  }
  const BlockWords* words = words_of(around);
  return words == nullptr || has_word(words->lists, keyword) ? Block::free : Block::none;
}

Block block_of(const Tree& tree, std::size_t statement) {
  if (statement == 0) return Block::top;
  return block_begun_by(block_of(tree, tree.statements[statement].owner), tree.statements[statement].keyword());
}

bool is_known(Block around, std::string_view keyword) {
  const BlockWords* words = words_of(around);
  return words == nullptr || has_word(words->keywords, keyword);
}

bool is_secret_keyword(Block around, std::string_view keyword) {
  return keyword == "auth_pass" || (around == Block::free && keyword == "password") ||
         (around == Block::auth_hmac && keyword == "key");
}

}  // namespace opshost::keepalived
